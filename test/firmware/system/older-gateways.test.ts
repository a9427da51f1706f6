// @module-tag slow
/**
 * A newer base among current gateways: it is compiled with rows of assembly/codec/newer-fields.ts that
 * say of existing fields that they came with the next two versions. No gateway gets what it does not know,
 * none misses what it does, and no number is missing.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { packageRoot } from "../../../boards/package-files.ts";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { compile } from "../../../boards/toolchain/assemblyscript/compile.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import { KINDS, type Message } from "../../../protocols/messages.generated.ts";
import { CAPABILITIES, PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { moduleOf } from "../../support/gateway/plugins.ts";

const WALL_MS = 1_795_000_000_000;
const SECOND_MS = 1000;
/** The minor versions to come. */
const NEXT = PROTOCOL_MINOR + 1;
const LAST = PROTOCOL_MINOR + 2;

/**
 * Kind, key, minor version: telemetry and pin status whole, an event's and an answer's value, a log line's
 * stamp.
 */
const LATER = [
  [KINDS.telemetry, 0, NEXT],
  [KINDS.pinStatus, 0, NEXT],
  [KINDS.event, 6, NEXT],
  [KINDS.commandResult, 3, LAST],
  [KINDS.log, 11, LAST],
];

async function baseOfTomorrow(): Promise<WebAssembly.Module> {
  const root = packageRoot();
  const changed = (path: string, change: (source: string) => string): [string, string] => {
    const source = readFileSync(join(root, path), "utf8");
    expect(change(source)).not.toBe(source);
    return [join(root, path), change(source)];
  };
  const { wasm, diagnostics } = await compile({
    entry: join(root, "firmware/system/index.ts"),
    root,
    isDraft: true,
    virtual: new Map([
      changed("assembly/codec/newer-fields.ts", (source) =>
        source
          .replace(/ROWS: u32 = \d+/, `ROWS: u32 = ${LATER.length}`)
          .replace(/<u8>\(\[.*?\]\)/s, `<u8>([${LATER.flat()}])`),
      ),
      changed("assembly/codec/schema.generated.ts", (source) =>
        source.replace(/MINOR: u32 = \d+/, `MINOR: u32 = ${LAST}`),
      ),
    ]),
  });
  expect(diagnostics.filter(({ isError }) => isError)).toEqual([]);
  return WebAssembly.compile(wasm);
}

/** Each second a reading, an event with a value and a log line; a pin in use; a command that answers 42. */
const APP = `(module
  (import "tardi" "every" (func $every (param i64) (result i32)))
  (import "tardi" "metric" (func $metric (param i32 i32 i32 i32) (result i32)))
  (import "tardi" "reading" (func $reading (param i32 f64) (result i32)))
  (import "tardi" "send_batch" (func $send_batch (result i32)))
  (import "tardi" "event" (func $event (param i32 i32 i32 i32 f64) (result i32)))
  (import "tardi" "log" (func $log (param i32 i32 i32) (result i32)))
  (import "tardi" "command" (func $command (param i32 i32 i32) (result i32)))
  (import "tardi" "command_result" (func $command_result (param i32 f64)))
  (import "tardi" "pin_mode" (func $pin_mode (param i32 i32) (result i32)))
  (memory (export "memory") 1)
  (data (i32.const 16) "tick")
  (func (export "setup")
    (drop (call $metric (i32.const 16) (i32.const 4) (i32.const 16) (i32.const 1)))
    (drop (call $command (i32.const 16) (i32.const 4) (i32.const 1024)))
    (drop (call $pin_mode (i32.const 2) (i32.const 2)))
    (drop (call $every (i64.const 1000000))))
  (func (export "on_timer") (param i32)
    (drop (call $reading (i32.const 0) (f64.const 1.5)))
    (drop (call $send_batch))
    (drop (call $event (i32.const 16) (i32.const 4) (i32.const 0) (i32.const 2) (f64.const 7)))
    (drop (call $log (i32.const 2) (i32.const 16) (i32.const 4))))
  (func (export "on_command") (param i32 i32) (result i32)
    (call $command_result (i32.const 2) (f64.const 42)) (i32.const 0))
  (func (export "on_shadow") (param i32 i32)))`;

/** One site, whose gateways take each other's place: they share what is durable. */
class Site {
  readonly clock = new SimulatedClock();
  readonly board: VirtualBoard;
  /** Minor version that the gateway says; undefined for 1.3 or earlier, which say none. */
  minor: number | undefined;
  acknowledge = true;
  received: Message[] = [];
  #durable = { boot: 0, seq: 0 };

  constructor(system: WebAssembly.Module, app: WebAssembly.Module) {
    const { telemetry, events, log, commands, pins } = CAPABILITIES;
    const capabilities = [telemetry, events, log, commands, pins].reduce<number>(
      (bits, bit) => bits | (1 << bit),
      0,
    );
    this.board = new VirtualBoard({
      id: "tomorrow",
      system,
      image: { app, name: "tomorrow", version: "1.0.0", capabilities },
      clock: this.clock,
      random: () => 4,
      link: {
        kind: "message",
        send: (bytes) => {
          const decoded = decodeMessage(bytes);
          if (!decoded.ok) throw new Error(`${decoded.code} at ${decoded.at}`);
          this.received.push(decoded.message);
          queueMicrotask(() => this.#answer(decoded.message));
          return true;
        },
      },
    });
    this.board.powerOn();
  }

  #answer(message: Message): void {
    if (message.kind === "hello") {
      const minor = this.minor === undefined ? {} : { minor: this.minor };
      const { session } = message;
      this.send({
        kind: "welcome",
        session,
        code: 0,
        ...this.#durable,
        window: 32,
        wallMs: WALL_MS,
        ...minor,
      });
    } else if ("seq" in message && this.acknowledge) {
      this.#durable = { boot: message.boot, seq: message.seq };
      this.send({ kind: "durableAck", ...this.#durable });
    }
  }

  send(message: Message): void {
    this.board.receive(encodeMessage(message));
  }

  /** Another gateway, for some seconds; what the board said to it, without hellos. */
  async at(minor: number | undefined, seconds: number): Promise<readonly Message[]> {
    this.board.setLink(false);
    this.minor = minor;
    this.received = [];
    this.board.setLink(true);
    await this.clock.advance(100);
    this.send({ kind: "command", id: this.clock.monotonicMs(), name: "tick", args: [] });
    await this.clock.advance(seconds * SECOND_MS - 100);
    return this.received.filter(({ kind }) => kind !== "hello");
  }
}

const numbersOf = (said: readonly Message[]) =>
  said.flatMap((message) => ("seq" in message ? [message.seq] : []));
const of = <K extends Message["kind"]>(said: readonly Message[], kind: K) =>
  said.filter((message): message is Extract<Message, { kind: K }> => message.kind === kind);

describe("a base that says more than its gateway knows", () => {
  let modules: readonly [WebAssembly.Module, WebAssembly.Module];
  beforeAll(async () => {
    const app = moduleOf(APP).then((bytes) => WebAssembly.compile(bytes as Uint8Array<ArrayBuffer>));
    modules = await Promise.all([baseOfTomorrow(), app]);
  });

  test("each gets what it knows, in one order without a hole", async () => {
    const site = new Site(...modules);
    // Made before any gateway was there.
    await site.clock.advance(3 * SECOND_MS);
    const numbers: number[] = [];
    for (const minor of [undefined, NEXT, PROTOCOL_MINOR, LAST, 3, 99]) {
      const said = await site.at(minor, 3);
      const knows = (since: number) => (minor ?? 3) >= since;
      numbers.push(...numbersOf(said));
      const readings = knows(NEXT) ? of(said, "telemetry") : of(said, "drop");
      expect(readings.length).toBeGreaterThanOrEqual(3);
      expect(of(said, knows(NEXT) ? "drop" : "telemetry")).toEqual([]);
      for (const drop of of(said, "drop")) expect(drop).toMatchObject({ from: drop.seq, readings: 1 });
      expect(of(said, "pinStatus")).toHaveLength(knows(NEXT) ? 1 : 0);
      for (const event of of(said, "event")) expect(event.value).toBe(knows(NEXT) ? 7 : undefined);
      expect(of(said, "commandResult")).toHaveLength(1);
      expect(of(said, "commandResult")[0]?.result).toBe(knows(LAST) ? 42 : undefined);
      expect(of(said, "log").at(-1)).toMatchObject({ level: 2, text: "tick" });
      expect(of(said, "log").at(-1)?.hlc !== undefined).toBe(knows(LAST));
      // A stamp that came with 1.3 goes to all.
      expect(of(said, "event").at(-1)?.hlc).toBeDefined();
    }
    expect(numbers).toEqual(numbers.map((_, index) => index + 1));
    expect(numbers.length).toBeGreaterThan(50);
  });

  test("what an older one did not acknowledge, a newer one gets whole, under the same numbers", async () => {
    const site = new Site(...modules);
    site.acknowledge = false;
    const before = await site.at(undefined, 3);
    expect(of(before, "drop").map(({ seq }) => seq)).toEqual([1, 4, 7]);
    site.acknowledge = true;
    const after = await site.at(LAST, 2);
    expect(of(after, "telemetry").slice(0, 3)).toMatchObject(
      [1, 4, 7].map((seq) => ({ seq, readings: [{ value: 1.5 }] })),
    );
    expect(of(after, "event")[0]).toMatchObject({ seq: 2, value: 7 });
    expect(site.board.figures().messagesHeld).toBe(0);
  });
});
