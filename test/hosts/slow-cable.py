"""Holds every frame between two network interfaces back, and loses some: slow-cable.py MS LOSS_PERCENT A:B [C:D ...]

`tc netem` does the same, where the kernel has it. Ends when one of the interfaces goes.
"""

import random
import select
import socket
import struct
import sys
import time
from collections import deque

ETH_P_ALL = 3
SOL_PACKET, PACKET_ADD_MEMBERSHIP, PACKET_VNET_HDR = 263, 1, 15
PACKET_MR_PROMISC, PACKET_OUTGOING = 1, 4
FRAME_BYTES_MAX = 70_000


def opened(name: str) -> socket.socket:
    one = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    # Frames keep their unfinished checksums and may be larger than the cable allows, as between two virtual interfaces.
    one.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    one.bind((name, 0))
    index = socket.if_nametoindex(name)
    one.setsockopt(SOL_PACKET, PACKET_ADD_MEMBERSHIP, struct.pack("iHH8s", index, PACKET_MR_PROMISC, 0, b""))
    one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 24)
    return one


def main(ms: str, loss: str, *cables: str) -> None:
    chance = random.Random(1)
    ways = {}
    for cable in cables:
        one, other = map(opened, cable.split(":"))
        ways[one], ways[other] = other, one
    held: deque[tuple[float, socket.socket, bytes]] = deque()
    while True:
        wait = max(0.0, held[0][0] - time.monotonic()) if held else None
        ready, _, _ = select.select(list(ways), [], [], wait)
        due = time.monotonic() + float(ms) / 1000
        for one in ready:
            frame, source = one.recvfrom(FRAME_BYTES_MAX)
            if source[2] != PACKET_OUTGOING and chance.random() * 100 >= float(loss):
                held.append((due, ways[one], frame))
        while held and held[0][0] <= time.monotonic():
            _, other, frame = held.popleft()
            other.send(frame)


try:
    main(*sys.argv[1:])
except OSError as gone:
    sys.exit(f"a cable is gone: {gone}")
