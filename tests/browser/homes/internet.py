"""The test network's internet: passes packets between TUN devices, with a delay.

Each line of the input is a number N. It creates the device `wanN`, which gets the packets for 198.18.N.0/24, and prints
the number. The kernel's own way to delay packets, netem, is missing on many machines.
"""

import collections
import contextlib
import fcntl
import os
import select
import struct
import sys
import time

DELAY_SECONDS = 0.025
TUNSETIFF = 0x400454CA
IFF_TUN_WITHOUT_HEADER = 0x1001

devices = {}
queue = collections.deque()


def add_device(number):
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", f"wan{number}".encode(), IFF_TUN_WITHOUT_HEADER))
    devices[number] = device
    print(number, flush=True)


def receive(device):
    with contextlib.suppress(OSError):
        packet = os.read(device, 65_536)
        if packet[0] >> 4 == 4 and packet[16:18] == bytes([198, 18]) and packet[18] in devices:
            queue.append((time.monotonic() + DELAY_SECONDS, devices[packet[18]], packet))


while True:
    timeout = max(queue[0][0] - time.monotonic(), 0) if queue else None
    for ready in select.select([0, *devices.values()], [], [], timeout)[0]:
        if ready != 0:
            receive(ready)
        else:
            add_device(int(os.read(0, 16) or sys.exit()))
    while queue and queue[0][0] <= time.monotonic():
        _, device, packet = queue.popleft()
        with contextlib.suppress(OSError):
            os.write(device, packet)
