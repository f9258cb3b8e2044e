import { createServer, type Server } from "node:net";
import { BlockHistory } from "../runtime/network/block-history.ts";
import { wallMs } from "../runtime/time/real-time.ts";

/**
 * Coordinates the ports of all programs on this machine that start clusters. A port on which
 * nothing listens may still be taken: its broker may be down, or another cluster may have chosen it
 * and not started yet. Therefore, a program first reserves a whole block of ports. It owns the
 * block while it listens on the block's holder port, which the operating system releases even if
 * the program is killed.
 *
 * A client that outlives its cluster keeps trying that cluster's ports, so they must stay unused for long. Programs
 * therefore take the block that has rested longest, and continue in it where its last owner stopped. A file in the
 * user's cache keeps that order. A clock could not, because programs that start clusters quickly run ahead of it.
 *
 * All blocks are below the range that systems use for port 0 and for outgoing connections, where a restarted broker
 * could find its port taken. Other programs ignore the reservations, so a start that loses a port tries again with
 * other ports. Passing open sockets to the brokers would close that gap, but Apache Kafka cannot take them.
 */
const FIRST_PORT = 10_240;
const BLOCK_SIZE = 64;
const BLOCK_COUNT = 334;
const FIRST_HOLDER_PORT = FIRST_PORT + BLOCK_SIZE * BLOCK_COUNT;
export const BLOCK_PORTS = { from: FIRST_PORT, to: FIRST_HOLDER_PORT - 1 };

/** Interval at which the choice among equally old blocks moves on by one block, in ms. */
const STEP_MS = 250;
const history = new BlockHistory(BLOCK_COUNT);

interface Block {
  readonly holder: Server;
  /** Next port to assign. The block is only reused once all its ports are released. */
  next: number;
  readonly used: Set<number>;
}

const blocks = new Map<number, Block>();

/**
 * Returns free ports from this program's blocks, reserving more blocks if needed; null if no ports
 * are left.
 */
export async function takePorts(count: number, isFree: (port: number) => Promise<boolean>): Promise<number[] | null> {
  const taken: number[] = [];
  while (taken.length < count) {
    const port = takeUnused() ?? ((await reserveAnotherBlock()) ? takeUnused() : null);
    if (port === null) {
      freePorts(taken);
      return null;
    }
    if (await isFree(port)) taken.push(port);
    else freePorts([port]);
  }
  return taken;
}

/**
 * Reserves ports that did not come from `takePorts`, unless another program already owns their
 * block.
 */
export async function reservePorts(ports: readonly number[]): Promise<void> {
  for (const port of ports) {
    const index = blockOf(port);
    if (index !== null && (blocks.has(index) || (await reserveBlock(index, history.read()[index].offset))))
      blocks.get(index)?.used.add(port);
  }
}

/** Releases ports. Idempotent; ports that were never reserved are ignored. */
export function freePorts(ports: readonly number[]): void {
  for (const port of ports) {
    const index = blockOf(port);
    const block = index === null ? undefined : blocks.get(index);
    if (index === null || block === undefined || !block.used.delete(port) || block.used.size > 0) continue;
    history.record(index, block.next % BLOCK_SIZE);
    block.holder.close();
    blocks.delete(index);
  }
}

function blockOf(port: number): number | null {
  return port >= FIRST_PORT && port < FIRST_HOLDER_PORT ? Math.floor((port - FIRST_PORT) / BLOCK_SIZE) : null;
}

/**
 * Returns an unused port from the reserved blocks; null if there is none. Marks the port as used
 * immediately, because clusters in one program may start at the same time.
 */
function takeUnused(): number | null {
  for (const [index, block] of blocks) {
    while (block.next < FIRST_PORT + (index + 1) * BLOCK_SIZE) {
      const port = block.next++;
      if (block.used.has(port)) continue;
      block.used.add(port);
      return port;
    }
  }
  return null;
}

async function reserveAnotherBlock(): Promise<boolean> {
  const uses = history.read();
  const start = Math.floor(wallMs() / STEP_MS);
  const order = Array.from(uses, (_, step) => (start + step) % BLOCK_COUNT).sort((a, b) => uses[a].turn - uses[b].turn);
  for (const index of order) {
    if (blocks.has(index)) continue;
    if (await reserveBlock(index, uses[index].offset)) return true;
    history.record(index, uses[index].offset);
  }
  return false;
}

/** Reserves a block, whose ports are then assigned from `offset` on. */
function reserveBlock(index: number, offset: number): Promise<boolean> {
  return new Promise((resolve) => {
    const holder = createServer((socket) => socket.destroy());
    // Either another program owns the block, or this machine lacks the address and ports cannot be
    // coordinated.
    holder.once("error", () => resolve(false));
    holder.listen({ host: "127.0.0.1", port: FIRST_HOLDER_PORT + index, exclusive: true }, () => {
      // If this program tries to reserve a block twice at the same time, only the first attempt can
      // listen.
      blocks.set(index, { holder, next: FIRST_PORT + index * BLOCK_SIZE + (offset % BLOCK_SIZE), used: new Set() });
      // A program that is killed cannot record the release.
      history.record(index, offset);
      resolve(true);
    });
    holder.unref();
  });
}
