#!/usr/bin/env bash
# Makes the folder that the image is built from, without a registry of images or root:
#   compose/make-base.sh [--broker-only] [FOLDER]        FOLDER is build/compose unless told; compose.yaml looks there
#
# The image starts from nothing (FROM scratch) and gets the wheel (ORDEAL_WHEEL, or one that is made now) and what this
# machine has: Debian's Python, a shell, a few tools, and exactly the shared libraries that these were linked against.
# --broker-only, or ORDEAL_BIN without ORDEAL_WHEEL: the built broker in place of wheel and Python; no network is needed.
set -euo pipefail
umask 022

here="$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)"
whole=true
if [[ -n "${ORDEAL_BIN:-}" && -z "${ORDEAL_WHEEL:-}" ]]; then whole=false; fi
if [[ "${1:-}" == --broker-only ]]; then whole=false; shift; fi
target="${1:-$here/../build/compose}"

root="$(mktemp -d)"
trap 'rm -rf "$root"' EXIT

# Merged /usr, as Debian lays it out: a library that ldd names under /lib lands in /usr/lib through the links.
mkdir -p "$root"/usr/{bin,sbin,lib,lib64} "$root"/{tmp,proc,sys,dev,etc/ordeal,var/lib/ordeal}
for link in bin sbin lib lib64; do ln -s "usr/$link" "$root/$link"; done

install -m 755 "$here/start-broker.sh" "$root/usr/bin/start-broker"
install -m 644 "$here/broker.properties" "$root/etc/ordeal/broker.properties"

libraries_of() {  # what ldd resolves, and the loader, which it prints without an arrow
  local linked
  linked="$(ldd "$@")"
  if grep 'not found' <<< "$linked" >&2; then echo "make-base: libraries are missing here" >&2; exit 3; fi
  sed -n 's/.* => \(.*\) (0x.*/\1/p' <<< "$linked" | sort -u | while read -r library; do
    [[ "$library" == "$root"/* ]] || install -m 755 "$library" "$root/usr/lib"
  done
  awk '/^\t\// { print $1 }' <<< "$linked" | sort -u | while read -r loader; do install -m 755 "$loader" "$root$loader"; done
}

take() {  # programs, by name or path
  local name program
  for name in "$@"; do
    program="$(type -P "$name")" || { echo "make-base: $name is not here: ./ordeal build" >&2; exit 3; }
    install -m 755 "$program" "$root/usr/bin"
    libraries_of "$program"
  done
}

take_package() {
  local wheel="${ORDEAL_WHEEL:-}" site=/usr/lib/python3/dist-packages version
  if [[ -z "$wheel" ]]; then
    "$here/../ordeal" package --out "$root/tmp" >&2
    wheel="$(echo "$root"/tmp/*.whl)"
  fi
  version="$(/usr/bin/python3 -c 'import sysconfig; print(sysconfig.get_python_version())')"
  take /usr/bin/python3 bash env rm stat true unshare
  tar -C /usr/lib --exclude={__pycache__,'config-*',test,sitecustomize.py,'_tkinter*'} -chf - "python$version" | tar -C "$root/usr/lib" -xf -
  /usr/bin/python3 -m venv "$root/tmp/venv"
  "$root/tmp/venv/bin/pip" install -q --no-compile --target "$root$site" "$wheel" >&2
  sed '1c#!/usr/bin/python3' "$root$site/bin/ordeal" | install -m 755 /dev/stdin "$root/usr/bin/ordeal"
  rm -rf "${root:?}$site/bin" "$root"/tmp/*
  /usr/bin/python3 -m compileall -q -s "$root" -p / --invalidation-mode unchecked-hash "$root"/usr/lib/python3* >&2
  libraries_of "$root/usr/lib/python$version"/lib-dynload/*.so "$root$site"/ordeal/_home/bin/*
  ln -s "$site/ordeal/_home/bin/ordeal-broker" "$root/usr/bin/ordeal-broker"
  # Where Apache Kafka's image has its start, which Testcontainers calls.
  printf '#!/bin/sh\nexec python3 -m ordeal.throwaway.container\n' | install -D -m 755 /dev/stdin "$root/etc/kafka/docker/run"
}

take sh cat ls mkdir chown sleep
if $whole; then take_package; else take "${ORDEAL_BIN:-$here/../build/dev/bin}/ordeal-broker"; fi

chmod 755 "$root"
chmod 1777 "$root/tmp"
printf 'root:x:0:0:root:/:/bin/sh\nordeal:x:1000:1000::/var/lib/ordeal:/bin/sh\n' > "$root/etc/passwd"
printf 'root:x:0:\nordeal:x:1000:\n' > "$root/etc/group"

mkdir -p "$target"
tar -C "$root" --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -cf "$target/root.tar" .
cp "$here/Dockerfile" "$target/Dockerfile"
du -h "$target/root.tar" | awk '{ print "make-base: " $1 " in " $2 }' >&2
