"""Runs the Nostr relay of the package `nostr-sdk`, and prints each admitted event with its author and size.

Arguments: an address, a port, and optionally the proof of work to demand. The relay checks ids and signatures.
"""

import asyncio
import sys

from nostr_sdk import LocalRelayBuilder, WritePolicy, WritePolicyResult, uniffi_set_event_loop


class PrintEvents(WritePolicy):
    async def admit_event(self, event, socket_addr):
        print("event", event.author().to_hex(), len(event.as_json()), event.as_json(), flush=True)
        return WritePolicyResult.ACCEPT()


async def main(address, port, work="0"):
    uniffi_set_event_loop(asyncio.get_running_loop())
    builder = LocalRelayBuilder().addr(address).port(int(port)).write_policy(PrintEvents())
    relay = (builder.min_pow(int(work)) if int(work) else builder).build()
    await relay.run()
    print("ready", flush=True)
    await asyncio.Event().wait()


asyncio.run(main(*sys.argv[1:]))
