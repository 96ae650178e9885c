#!/usr/bin/env bash
# Makes the directory that the image is built from. It needs neither a registry of images nor root.
#   compose/make-base.sh [--java | --broker-only [--local]] [DIRECTORY]    The default is build/compose, where compose.yaml looks.
#
# The image gets the wheel (ORDEAL_WHEEL, or one that is built now), and Python and a shell for the wheel's architecture.
# Python comes from conda-forge, which needs micromamba. --java adds conda-forge's Java.
# --broker-only, or ORDEAL_BIN without ORDEAL_WHEEL: the built broker and this machine's shell instead; no network is needed.
# The licence texts go to /usr/share/licenses. --local leaves them out, for an image that never leaves this machine.
set -euo pipefail
umask 022

here="$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)"
whole=true
if [[ -n "${ORDEAL_BIN:-}" && -z "${ORDEAL_WHEEL:-}" ]]; then whole=false; fi
licensed=true
packages=(bash dash coreutils util-linux)
java=()
while [[ "${1:-}" == -* ]]; do
  case "$1" in
    --java) whole=true; java=(--java) ;;
    --broker-only) whole=false ;;
    --local) licensed=false ;;
    *) echo "make-base: unknown option $1; the options are --java, --broker-only and --local" >&2; exit 64 ;;
  esac
  shift
done
target="${1:-$here/../build/compose}"
if [[ -e "$target/Dockerfile" || -e "$target/root.tar" ]] && ! grep -qs 'compose/make-base.sh' "$target/Dockerfile"; then
  echo "make-base: $target holds a Dockerfile or root.tar that this script did not write: name another directory" >&2
  exit 64
fi

root="$(mktemp -d)"
taken="$(mktemp)"  # lists the files of this machine that go into the image
trap 'rm -rf "$root" "$taken"' EXIT

mkdir -p "$root"/{usr/bin,usr/lib,tmp,proc,sys,dev,etc/ordeal,var/lib/ordeal}

install -m 755 "$here/start-broker.sh" "$root/usr/bin/start-broker"
install -m 644 "$here/broker.properties" "$root/etc/ordeal/broker.properties"

put() {  # put FILE DESTINATION
  install -D -m 755 "$1" "$2"
  echo "$1" >> "$taken"
}

libraries_of() {  # what ldd resolves, and the loader, which it prints without an arrow
  local linked
  linked="$(ldd "$@")"
  if grep 'not found' <<< "$linked" >&2; then echo "make-base: libraries are missing here" >&2; exit 3; fi
  sed -n 's/.* => \(.*\) (0x.*/\1/p' <<< "$linked" | sort -u | while read -r library; do
    [[ "$library" == "$root"/* ]] || put "$library" "$root/usr/lib"
  done
  awk '/^\t\// { print $1 }' <<< "$linked" | sort -u | while read -r loader; do put "$loader" "$root$loader"; done
}

take() {  # programs, by name or path
  local name program
  for name in "$@"; do
    program="$(type -P "$name")" || { echo "make-base: $name is not here: ./ordeal build" >&2; exit 3; }
    put "$program" "$root/usr/bin"
    libraries_of "$program"
  done
}

packaging() {  # packaging MODULE ARGUMENT...: runs a module of ordeal.package, in a clone or an installed wheel
  PYTHONPATH="$here/../scripts:$here/../../.." python3 -P -m "ordeal.package.$1" "${@:2}"
}

take_package() {
  local wheel="${ORDEAL_WHEEL:-}" python=/opt/runtimes/lib/python3.15 site machine package
  if [[ -z "$wheel" ]]; then
    "$here/../ordeal" package --out "$root/tmp" >&2
    wheel="$(echo "$root"/tmp/*.whl)"
  fi
  [[ "$wheel" =~ (manylinux_2_[0-9]+)_(x86_64|aarch64)\.whl$ ]] || { echo "make-base: $wheel is not a wheel of Ordeal" >&2; exit 64; }
  machine="${BASH_REMATCH[2]}" site="$python/site-packages"
  local platforms=(--python-version="${python##*python}" --platform={"${BASH_REMATCH[1]}",manylinux_2_28,manylinux2014}"_$machine")
  packaging debian "$root" "$machine" "${packages[@]}"
  packaging notices "$licenses/system" --unpacked "$root"
  packaging runtimes "$root" "$machine" "$licenses/runtimes" "${java[@]}"
  rm -rf "$root"/{usr,opt/runtimes}/share/{doc,info,locale,man} "$root"/opt/runtimes/{include,lib/jvm/{jmods,lib/src.zip}} "$root"/usr/lib/*/gconv
  python3 -m venv "$root/tmp/venv"
  "$root/tmp/venv/bin/pip" install -q --no-compile --only-binary=:all: "${platforms[@]}" --target "$root$site" "$wheel" >&2
  sed '1c#!/usr/bin/python3' "$root$site/bin/ordeal" | install -m 755 /dev/stdin "$root/usr/bin/ordeal"
  for package in "$root$site"/*.dist-info; do
    [[ -n "$(find "$package" -iname 'LICEN[CS]E*' -type f)" ]] || { echo "make-base: there is no licence notice for ${package##*/}" >&2; exit 3; }
  done
  rm -rf "${root:?}$site/bin" "$root"/tmp/*
  python3 -m compileall -q -s "$root" -p / --invalidation-mode unchecked-hash "$root$python" >&2
  ln -s "$site/ordeal/_home/licenses" "$licenses/ordeal"
  ln -s "$site/ordeal/_home/bin/ordeal-broker" "$root/usr/bin/ordeal-broker"
  # Where Apache Kafka's image has its start, which Testcontainers calls.
  printf '#!/bin/sh\nexec python3 -m ordeal.throwaway.container\n' | install -D -m 755 /dev/stdin "$root/etc/kafka/docker/run"
}

take_broker() {
  local broker="${ORDEAL_BIN:-$here/../build/dev/bin}/ordeal-broker"
  local flags=() ours=(-e "$broker")
  take sh cat ls mkdir chown sleep "$broker"
  ln -s usr/bin "$root/bin"  # for /bin/sh
  $licensed || return 0
  mkdir -p "$licenses"
  if [[ -d "$here/../licenses" ]]; then  # This script runs from an installed wheel, which has the notices of its own files.
    ours+=(-e /ordeal/_home/)
    cp -r "$here/../licenses" "$licenses/ordeal"
  else
    flags=(--compiled-in)
    install -D -m 644 "$here/../LICENSE" "$licenses/ordeal/LICENSE"
  fi
  grep -vF "${ours[@]}" "$taken" | packaging notices "$licenses/system" "${flags[@]}"
}

licenses="$root/usr/share/licenses"
if $whole; then take_package; else take_broker; fi

chmod 755 "$root"
chmod 1777 "$root/tmp"
printf 'root:x:0:0:root:/:/bin/sh\nordeal:x:1000:1000::/var/lib/ordeal:/bin/sh\n' > "$root/etc/passwd"
printf 'root:x:0:\nordeal:x:1000:\n' > "$root/etc/group"

mkdir -p "$target"
cp "$here/Dockerfile" "$target/Dockerfile"
tar -C "$root" --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -cf "$target/root.tar" .
du -h "$target/root.tar" | awk '{ print "make-base: " $1 " in " $2 }' >&2
