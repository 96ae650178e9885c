#!/usr/bin/env bash
# Makes the folder that the image is built from, without a registry of images or root:
#   compose/make-base.sh [--broker-only [--local]] [FOLDER]        FOLDER is build/compose unless told; compose.yaml looks there
#
# The image starts from nothing (FROM scratch) and gets the wheel (ORDEAL_WHEEL, or one that is made now) and what this
# machine has: Debian's Python, a shell, a few tools, and exactly the shared libraries that these were linked against.
# --broker-only, or ORDEAL_BIN without ORDEAL_WHEEL: the built broker in place of wheel and Python; no network is needed.
# The licence texts go to /usr/share/licenses. --local leaves them out, for an image that never leaves this machine.
set -euo pipefail
umask 022

here="$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)"
whole=true
if [[ -n "${ORDEAL_BIN:-}" && -z "${ORDEAL_WHEEL:-}" ]]; then whole=false; fi
if [[ "${1:-}" == --broker-only ]]; then whole=false; shift; fi
licensed=true
if [[ "${1:-}" == --local ]]; then licensed=false; shift; fi
target="${1:-$here/../build/compose}"
if [[ -e "$target/Dockerfile" || -e "$target/root.tar" ]] && ! grep -qs 'compose/make-base.sh' "$target/Dockerfile"; then
  echo "make-base: $target holds a Dockerfile or root.tar that this script did not write: name another directory" >&2
  exit 64
fi

root="$(mktemp -d)"
taken="$(mktemp)"  # lists the files of this machine that go into the image
trap 'rm -rf "$root" "$taken"' EXIT

# Merged /usr, as Debian lays it out: a library that ldd names under /lib lands in /usr/lib through the links.
mkdir -p "$root"/usr/{bin,sbin,lib,lib64} "$root"/{tmp,proc,sys,dev,etc/ordeal,var/lib/ordeal}
for link in bin sbin lib lib64; do ln -s "usr/$link" "$root/$link"; done

install -m 755 "$here/start-broker.sh" "$root/usr/bin/start-broker"
install -m 644 "$here/broker.properties" "$root/etc/ordeal/broker.properties"

put() {  # put FILE DESTINATION
  install -m 755 "$1" "$2"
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

take_package() {
  local wheel="${ORDEAL_WHEEL:-}" site=/usr/lib/python3/dist-packages version package
  if [[ -z "$wheel" ]]; then
    "$here/../ordeal" package --out "$root/tmp" >&2
    wheel="$(echo "$root"/tmp/*.whl)"
  fi
  version="$(/usr/bin/python3 -c 'import sysconfig; print(sysconfig.get_python_version())')"
  take /usr/bin/python3 bash env rm stat true unshare
  tar -C /usr/lib --exclude={__pycache__,'config-*',test,sitecustomize.py,'_tkinter*'} -chf - "python$version" | tar -C "$root/usr/lib" -xf -
  (cd "$root" && find "usr/lib/python$version" -type f -printf '/%p\n') >> "$taken"
  /usr/bin/python3 -m venv "$root/tmp/venv"
  "$root/tmp/venv/bin/pip" install -q --no-compile --target "$root$site" "$wheel" >&2
  sed '1c#!/usr/bin/python3' "$root$site/bin/ordeal" | install -m 755 /dev/stdin "$root/usr/bin/ordeal"
  for package in "$root$site"/*.dist-info; do
    [[ -n "$(find "$package" -iname 'LICEN[CS]E*' -type f)" ]] || { echo "make-base: there is no licence notice for ${package##*/}" >&2; exit 3; }
  done
  rm -rf "${root:?}$site/bin" "$root"/tmp/*
  /usr/bin/python3 -m compileall -q -s "$root" -p / --invalidation-mode unchecked-hash "$root"/usr/lib/python3* >&2
  libraries_of "$root/usr/lib/python$version"/lib-dynload/*.so "$root$site"/ordeal/_home/bin/*
  mkdir -p "$root/usr/share/licenses"
  ln -s "$site/ordeal/_home/licenses" "$root/usr/share/licenses/ordeal"
  ln -s "$site/ordeal/_home/bin/ordeal-broker" "$root/usr/bin/ordeal-broker"
  # Where Apache Kafka's image has its start, which Testcontainers calls.
  printf '#!/bin/sh\nexec python3 -m ordeal.throwaway.container\n' | install -D -m 755 /dev/stdin "$root/etc/kafka/docker/run"
}

add_licences() {
  local licenses="$root/usr/share/licenses" flags=() ours=(-e "$broker")
  mkdir -p "$licenses"
  if [[ -d "$here/../licenses" ]]; then  # This script runs from an installed wheel, which has the notices of its own files.
    ours+=(-e /ordeal/_home/)
    $whole || cp -r "$here/../licenses" "$licenses/ordeal"
  elif ! $whole; then
    flags=(--compiled-in)
    install -D -m 644 "$here/../LICENSE" "$licenses/ordeal/LICENSE"
  fi
  grep -vF "${ours[@]}" "$taken" |
    PYTHONPATH="$here/../scripts:$here/../../.." python3 -P -m ordeal.package.notices "$licenses/system" "${flags[@]}"
}

broker="${ORDEAL_BIN:-$here/../build/dev/bin}/ordeal-broker"
take sh cat ls mkdir chown sleep
if $whole; then take_package; else take "$broker"; fi
if $licensed; then add_licences; fi

chmod 755 "$root"
chmod 1777 "$root/tmp"
printf 'root:x:0:0:root:/:/bin/sh\nordeal:x:1000:1000::/var/lib/ordeal:/bin/sh\n' > "$root/etc/passwd"
printf 'root:x:0:\nordeal:x:1000:\n' > "$root/etc/group"

mkdir -p "$target"
cp "$here/Dockerfile" "$target/Dockerfile"
tar -C "$root" --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -cf "$target/root.tar" .
du -h "$target/root.tar" | awk '{ print "make-base: " $1 " in " $2 }' >&2
