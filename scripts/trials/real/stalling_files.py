"""Mounts a directory under another name and stalls its disk on demand: any access to a path that contains PART blocks while the
file CONTROL exists.

Usage: python stalling_files.py DIRECTORY MOUNT CONTROL PART   (runs until it is unmounted)
"""

import errno
import os
import sys
import time

import mfusepy

PAUSE_S = 0.01


class StallingFiles(mfusepy.Operations):
    use_ns = True

    def __init__(self, directory: str, control: str, part: str):
        self._directory, self._control, self._part = directory, control, part

    def _at(self, path: str) -> str:
        if self._part in path:
            while os.path.exists(self._control):
                time.sleep(PAUSE_S)
        return self._directory + path

    def getattr(self, path, fh=None):
        # Lookups never stall. They happen constantly, even when only the parent directory is listed, and would not wait for a disk.
        facts = os.lstat(self._directory + path)
        return {key: getattr(facts, key) for key in ("st_mode", "st_nlink", "st_size", "st_uid", "st_gid", "st_blocks")} | {
            "st_atime": facts.st_atime_ns,
            "st_mtime": facts.st_mtime_ns,
            "st_ctime": facts.st_ctime_ns,
        }

    def readdir(self, path, fh):
        return [".", "..", *os.listdir(self._at(path))]

    def statfs(self, path):
        facts = os.statvfs(self._directory)
        return {key: getattr(facts, key) for key in ("f_bavail", "f_bfree", "f_blocks", "f_bsize", "f_frsize", "f_namemax")}

    def open(self, path, flags):
        return os.open(self._at(path), flags)

    def create(self, path, mode, fi=None):
        return os.open(self._at(path), os.O_RDWR | os.O_CREAT, mode)

    def read(self, path, size, offset, fh):
        self._at(path)
        return os.pread(fh, size, offset)

    def write(self, path, data, offset, fh):
        self._at(path)
        return os.pwrite(fh, data, offset)

    def truncate(self, path, length, fh=None):
        os.truncate(self._at(path), length)

    def fallocate(self, path, mode, offset, length, fh):
        raise mfusepy.FuseOSError(errno.EOPNOTSUPP)

    def flush(self, path, fh):
        return 0

    def fsync(self, path, datasync, fh):
        self._at(path)
        os.fsync(fh)
        return 0

    def fsyncdir(self, path, datasync, fh):
        self._at(path)
        return 0

    def release(self, path, fh):
        os.close(fh)
        return 0

    def mkdir(self, path, mode):
        os.mkdir(self._at(path), mode)

    def rmdir(self, path):
        os.rmdir(self._at(path))

    def unlink(self, path):
        os.unlink(self._at(path))

    def rename(self, old, new):
        os.rename(self._at(old), self._at(new))

    def chmod(self, path, mode):
        os.chmod(self._directory + path, mode)

    def utimens(self, path, times=None):
        os.utime(self._directory + path, ns=times)


if __name__ == "__main__":
    source, mount, control_file, name_part = sys.argv[1:]
    mfusepy.FUSE(StallingFiles(source, control_file, name_part), mount, foreground=True, nothreads=False)
