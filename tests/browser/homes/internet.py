"""The test network's internet: passes packets between TUN devices, with a delay.

Each line of the input is a number N. It creates the device `wanN`, which gets the packets for 198.18.N.0/24, and prints
the number. The kernel's own way to delay packets, netem, is missing on many machines.

Arguments: the bytes per second towards each device, and the share of packets that is lost.
"""

import collections
import contextlib
import fcntl
import heapq
import os
import random
import select
import struct
import sys
import time

DELAY_SECONDS = 0.025
BYTES_PER_SECOND, LOSS = map(float, sys.argv[1:])
QUEUE_SECONDS_MAX = 0.1
TUNSETIFF = 0x400454CA
IFF_TUN_WITHOUT_HEADER = 0x1001

devices = {}
free_at = collections.defaultdict(float)
queue = []


def add_device(number):
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", f"wan{number}".encode(), IFF_TUN_WITHOUT_HEADER))
    devices[number] = device
    print(number, flush=True)


def receive(device):
    with contextlib.suppress(OSError):
        packet = os.read(device, 65_536)
        if packet[0] >> 4 == 4 and packet[16:18] == bytes([198, 18]) and packet[18] in devices:
            now, target = time.monotonic(), devices[packet[18]]
            if free_at[target] < now + QUEUE_SECONDS_MAX and random.random() >= LOSS:
                free_at[target] = max(free_at[target], now) + len(packet) / BYTES_PER_SECOND
                heapq.heappush(queue, (free_at[target] + DELAY_SECONDS, target, packet))


while True:
    timeout = max(queue[0][0] - time.monotonic(), 0) if queue else None
    for ready in select.select([0, *devices.values()], [], [], timeout)[0]:
        if ready != 0:
            receive(ready)
        else:
            add_device(int(os.read(0, 16) or sys.exit()))
    while queue and queue[0][0] <= time.monotonic():
        _, device, packet = heapq.heappop(queue)
        with contextlib.suppress(OSError):
            os.write(device, packet)
