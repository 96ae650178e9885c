#!/bin/sh
# Entry point of the image. It becomes the command that is given, by default `ordeal broker`; with any of these
# variables, one broker of a cluster of containers (so that SIGTERM reaches it and moves its leaders away).
#   ORDEAL_NODE_ID   1, 2, 3       ORDEAL_RACK  rack name        ORDEAL_ADDRESS  this container's address
#   ORDEAL_VOTERS    1@addr:9094,2@addr:9094,3@addr:9094
set -eu
if [ -z "${ORDEAL_NODE_ID+x}${ORDEAL_RACK+x}${ORDEAL_ADDRESS+x}${ORDEAL_VOTERS+x}" ] && [ -x /usr/bin/ordeal ]; then
  case "${1:--}" in
    -*) set -- broker "$@" ;;
    ordeal) shift ;;
    *) if command -v "$1" >/dev/null; then exec "$@"; fi ;;
  esac
  if [ "${1:-}" = broker ]; then
    shift
    set -- broker --host 0.0.0.0 "$@"  # a published port does not reach a container's loopback
  fi
  exec ordeal "$@"
fi
: "${ORDEAL_NODE_ID:?}" "${ORDEAL_ADDRESS:?}" "${ORDEAL_VOTERS:?}"
exec /usr/bin/ordeal-broker --config /etc/ordeal/broker.properties \
  --set "node.id=$ORDEAL_NODE_ID" \
  --set "broker.rack=${ORDEAL_RACK:-r$ORDEAL_NODE_ID}" \
  --set "listeners=CLIENT://$ORDEAL_ADDRESS:9092,REPLICATION://$ORDEAL_ADDRESS:9093,CONTROLLER://$ORDEAL_ADDRESS:9094" \
  --set "controller.quorum.voters=$ORDEAL_VOTERS" "$@"
