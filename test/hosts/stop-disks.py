"""Stops the file systems of test hosts without a flush, as a power cut does: stop-disks.py DIR NAME..."""

import fcntl
import os
import struct
import sys

EXT4_IOC_SHUTDOWN = 0x8004587D
NO_LOG_FLUSH = 2


def own_disk(folder: str, name: str) -> int:
    """Opens the host's file system, and only if it lies on that host's image: this call would stop any other as well."""
    opened = os.open(f"{folder}/{name}", os.O_RDONLY | os.O_DIRECTORY)
    device = os.fstat(opened).st_dev
    try:
        with open(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file") as file:
            image = file.read().rstrip("\n")
    except FileNotFoundError:
        image = None
    if image != os.path.realpath(f"{folder}/.{name}.img"):
        sys.exit(f"{folder}/{name} is not on the loop device of a test host; nothing was stopped")
    return opened


for disk in [own_disk(sys.argv[1], name) for name in sys.argv[2:]]:
    fcntl.ioctl(disk, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
