/**
 * Ports of the loopback for programs that listen later, or again after a restart. One that the kernel chose
 * may go to any outgoing connection meanwhile. These lie below the kernel's range, in blocks that a process
 * keeps from our other processes by listening on a block's first port.
 */

import { randomInt } from "node:crypto";
import { createServer, type Server } from "node:net";
import { handledElsewhere } from "../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../protocols/error.ts";

const FIRST_PORT = 20_000;
const BLOCK_PORTS = 64;
const BLOCKS = 150;
const TRIES_MAX = 1000;

let block = { next: 0, end: 0 };
let queue: Promise<unknown> = Promise.resolve();

/** The first of `count` ports in a row, fewer than 64. Rejects with PORT_IN_USE. */
export function freePort(count = 1): Promise<number> {
  const port = queue.then(() => take(count));
  queue = port.catch(handledElsewhere);
  return port;
}

export function freePorts(count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, () => freePort()));
}

async function take(count: number): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const first = block.next;
    if (first + count > block.end) await claimBlock();
    else {
      block.next += count;
      if (await areFree(first, count)) return first;
    }
  }
  const last = FIRST_PORT + BLOCKS * BLOCK_PORTS - 1;
  throw new TardigradeError(
    "PORT_IN_USE",
    `No port from ${FIRST_PORT} to ${last} can be opened on 127.0.0.1.`,
  );
}

async function claimBlock(): Promise<void> {
  const first = FIRST_PORT + BLOCK_PORTS * randomInt(BLOCKS);
  if ((await listen(first))?.unref()) block = { next: first + 1, end: first + BLOCK_PORTS };
}

async function areFree(first: number, count: number): Promise<boolean> {
  for (let port = first; port < first + count; port += 1) {
    const server = await listen(port);
    if (server === undefined) return false;
    await new Promise((resolve) => server.close(resolve));
  }
  return true;
}

function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.on("error", () => resolve(undefined)).listen(port, "127.0.0.1", () => resolve(server));
  });
}
