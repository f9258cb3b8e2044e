"""Usage: delay-line.py DEVICE MS. Creates a device that hands each packet back to the kernel after a delay.

Many kernels lack netem, and Node cannot create such a device. The program ends with its standard input.
"""

import asyncio
import fcntl
import os
import struct
import sys

TUNSETIFF = 0x400454CA
IFF_TUN = 1
MAX_PACKET_BYTES = 65536

name, delay_ms = sys.argv[1:]
device = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN))
loop = asyncio.new_event_loop()


def hold_packet():
    loop.call_later(int(delay_ms) / 1000, os.write, device, os.read(device, MAX_PACKET_BYTES))


loop.add_reader(device, hold_packet)
loop.add_reader(sys.stdin, loop.stop)
print("ready", flush=True)
loop.run_forever()
