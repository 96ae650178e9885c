"""Runs a command without capabilities, and under a filter that denies namespaces and mounts, as an ordinary container does.

python unprivileged.py COMMAND [ARGUMENT ...]
"""

import ctypes
import errno
import os
import struct
import sys

PREFIX = (sys.executable, __file__)
# The numbers of unshare, setns and mount.
DENIED = {"x86_64": (272, 308, 165), "aarch64": (97, 268, 40)}
LOAD, JUMP_IF_EQUAL, RETURN, FAIL, ALLOW = 0x20, 0x15, 0x06, 0x50000, 0x7FFF0000
SET_SECCOMP, DROP_CAPABILITY, NO_NEW_PRIVILEGES, FILTER = 22, 24, 38, 2


def confine():
    libc = ctypes.CDLL(None, use_errno=True)

    def prctl(*arguments):
        assert libc.prctl(*map(ctypes.c_ulong, (*arguments, 0, 0, 0, 0)[:5])) == 0, os.strerror(ctypes.get_errno())

    with open("/proc/sys/kernel/cap_last_cap") as last:
        for capability in range(int(last.read()) + 1) if os.geteuid() == 0 else ():
            prctl(DROP_CAPABILITY, capability)
    rules = [(LOAD, 0, 0, 0)]
    for number in DENIED[os.uname().machine]:
        rules += [(JUMP_IF_EQUAL, 0, 1, number), (RETURN, 0, 0, FAIL | errno.EPERM)]
    rules.append((RETURN, 0, 0, ALLOW))
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
    program = ctypes.create_string_buffer(struct.pack("HP", len(rules), ctypes.addressof(code)))
    prctl(NO_NEW_PRIVILEGES, 1)
    prctl(SET_SECCOMP, FILTER, ctypes.addressof(program))


if __name__ == "__main__":
    confine()
    os.execvp(sys.argv[1], sys.argv[1:])
