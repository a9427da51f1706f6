/** pymodbus behind a relay that can damage its answers, over TCP or over two pairs of pseudo-terminals. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { systemSerial } from "../../../host/io/devices/serial.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { nodeNetwork } from "../../../host/io/network.ts";
import type { ByteStream } from "../../../host/io/seams.ts";
import { ended } from "../processes.ts";
import { PtyPair } from "../pty-pair.ts";
import { until } from "../until.ts";

type Fault = (answer: Uint8Array) => readonly Uint8Array[];

export class RealLine {
  readonly kind: "tcp" | "rtu";
  /** The keys that lead the gateway here. */
  address: object = {};
  /** Each changes one answer, in this order. */
  readonly faults: Fault[] = [];
  readonly #pairs: PtyPair[] = [];
  readonly #closers: (() => unknown)[] = [];
  #printed = "";
  #place = "";
  #port = 0;
  #unplug: () => unknown = () => {};

  constructor(kind: "tcp" | "rtu") {
    this.kind = kind;
  }

  /** The server's writes, as function, address and words. */
  get writes(): readonly unknown[] {
    return this.#printed
      .split("\n")
      .slice(1, -1)
      .map((line) => JSON.parse(line));
  }

  async open(): Promise<void> {
    if (this.kind === "rtu") {
      const [near, far] = [new PtyPair(), new PtyPair()];
      this.#pairs.push(near, far);
      await far.plug();
      this.#place = far.board;
      this.address = { port: near.host, baud: 115_200 };
    } else {
      this.#place = `${await freePort()}`;
      this.#port = await freePort();
      this.address = { host: "127.0.0.1", port: this.#port };
    }
    const server = spawn(
      "/usr/bin/python3",
      [join(import.meta.dirname, "server.py"), this.kind, this.#place],
      {
        stdio: ["pipe", "pipe", "inherit"],
      },
    );
    this.#closers.push(() => server.kill() && ended(server));
    server.stdout.on("data", (bytes: Buffer) => {
      this.#printed += bytes.toString();
    });
    await until("pymodbus runs", () => this.#printed.startsWith("ready") || server.exitCode !== null);
    if (server.exitCode !== null) throw new Error("This test needs the Debian package python3-pymodbus.");
    await this.plug();
  }

  async plug(): Promise<void> {
    const [near, far] = this.#pairs;
    if (near === undefined || far === undefined) {
      const relay = await nodeNetwork().listen({ host: "127.0.0.1", port: this.#port }, (gateway) =>
        this.#relay(gateway, nodeNetwork().connect({ host: "127.0.0.1", port: Number(this.#place) })),
      );
      this.#unplug = relay.close;
      return;
    }
    await near.plug();
    const open = (path: string): Promise<ByteStream> => systemSerial().open(path, { baudRate: 115_200 });
    const [gateway, server] = await Promise.all([open(near.board), open(far.host)]);
    const closed = new Promise((resolve) => server.onClose(resolve));
    this.#relay(gateway, Promise.resolve(server));
    this.#unplug = () => {
      gateway.close();
      return Promise.all([closed, near.unplug()]);
    };
  }

  async unplug(): Promise<void> {
    await this.#unplug();
    this.#unplug = () => {};
  }

  async close(): Promise<void> {
    await this.unplug();
    for (const close of this.#closers) await close();
    for (const pair of this.#pairs) await pair.close();
  }

  #relay(gateway: ByteStream, opening: Promise<ByteStream>): void {
    gateway.onData((bytes) => {
      const copy = bytes.slice();
      void opening.then((server) => server.write(copy));
    });
    gateway.onClose(() => void opening.then((server) => server.close()));
    void opening.then((server) =>
      server.onData((bytes) => {
        const answer = Uint8Array.from(bytes);
        for (const part of this.faults.shift()?.(answer) ?? [answer]) gateway.write(part);
      }),
    );
  }
}
