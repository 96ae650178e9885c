#!/bin/bash
# Runs a command that starts MirrorMaker 2 or another Kafka Connect worker, and kills the worker when one of its tasks fails.
# Connect does not restart a failed task, so the worker would keep running without copying anything.
watch() {
  while IFS= read -r line; do
    printf '%s\n' "$line"
    case $line in
      *"will not recover until manually restarted"* | *"Unexpected exception in Thread[KafkaBasedLog"*) kill -KILL $$ ;;
    esac
  done
}
exec "$@" > >(watch) 2>&1
