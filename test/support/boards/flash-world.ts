/** A virtual board at a real gateway. The test takes the app's place, and calls the system itself. */
import { VirtualBoard, type VirtualBoardOptions } from "../../../boards/simulators/virtual/board.ts";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { GatewayWorld, SITE } from "../gateway/gateway-world.ts";
import { moduleOf } from "../gateway/plugins.ts";
import { systemModule } from "./board-rig.ts";

export const CUTS = ["cut-before", "cut-during", "cut-after"] as const;
export const BOARD = "logger";

/** The app passes its set-up and its timer on to the test. */
const APP = `(module
  (import "tardi" "test_setup" (func $setup))
  (import "tardi" "test_timer" (func $timer))
  (memory (export "memory") 1)
  (func (export "setup") (call $setup))
  (func (export "on_timer") (param i32) (call $timer))
  (func (export "on_command") (param i32 i32) (result i32) (i32.const 0))
  (func (export "on_shadow") (param i32 i32)))`;
const app = await WebAssembly.compile((await moduleOf(APP)) as Uint8Array<ArrayBuffer>);
const system = await systemModule();

/** Calls the system. Bytes and strings are passed as address and length, and bytes are copied back. */
export type Call = (name: string, ...values: (number | bigint | string | Uint8Array)[]) => number;

export interface Script {
  setup(call: Call): void;
  timer?(call: Call): void;
}

export function scriptedBoard(
  script: Script,
  options: Omit<VirtualBoardOptions, "id" | "system" | "image">,
): VirtualBoard {
  const image = { app, name: BOARD, version: "1.0.0", capabilities: 0xffff };
  const intercept: VirtualBoardOptions["intercept"] = (imports, exports) => {
    const call: Call = (name, ...values) => {
      const memory = new Uint8Array(exports().memory.buffer);
      const addressOf = (index: number): number => 2048 * (index + 1);
      const passed = values.flatMap((value, index) => {
        const bytes = typeof value === "string" ? Buffer.from(value) : value;
        if (typeof bytes !== "object") return [bytes];
        memory.set(bytes, addressOf(index));
        return [addressOf(index), bytes.length];
      });
      const result = imports[name]?.(...(passed as never[]));
      for (const [index, value] of values.entries())
        if (typeof value === "object") value.set(memory.subarray(addressOf(index)).subarray(0, value.length));
      return Number(result);
    };
    return { test_setup: () => script.setup(call), test_timer: () => script.timer?.(call) };
  };
  return new VirtualBoard({ ...options, id: BOARD, system, image, intercept });
}

export class FlashWorld extends GatewayWorld {
  board!: VirtualBoard;
  /** Counts the board's writes to flash. */
  writes = 0;
  cut: { readonly write: number; readonly when: (typeof CUTS)[number] } | undefined;
  /** Changes a message in either direction, or loses it. */
  onWire: (message: Message) => Message | undefined = (message) => message;

  /** `flash` is the size of the backlog, or the whole flash for data. */
  async start(script: Script, flash: number | DataFlash = 64 * 4096): Promise<this> {
    await this.open();
    const client = this.broker.connect({ clientId: BOARD });
    const pass = (bytes: Uint8Array, deliver: (bytes: Uint8Array) => void): boolean => {
      const decoded = decodeMessage(bytes);
      if (!decoded.ok) throw new Error(decoded.code);
      const message = this.onWire(decoded.message);
      if (message !== undefined) deliver(encodeMessage(message));
      return true;
    };
    const publish = (bytes: Uint8Array) => client.publish(`tardi/${SITE}/${BOARD}/up`, bytes, { qos: 1 });
    this.board = scriptedBoard(script, {
      clock: this.clock,
      random: () => this.random.u32(),
      link: { kind: "message", send: (bytes) => pass(bytes, publish) },
      dataFlash: typeof flash === "number" ? new DataFlash({ backlogBytes: flash }) : flash,
      onFlashWrite: () => (++this.writes === this.cut?.write ? this.cut.when : undefined),
    });
    await client.subscribe(`tardi/${SITE}/${BOARD}/down`, ({ payload }) =>
      pass(payload, (bytes) => this.board.receive(bytes)),
    );
    this.board.powerOn();
    await this.online();
    return this;
  }

  async offline(ms: number): Promise<void> {
    this.board.setLink(false);
    await this.clock.advance(ms);
  }

  /** Connects the board, and waits until its backlog has arrived. */
  async online(): Promise<void> {
    this.board.setLink(true);
    for (let turn = 0; turn === 0 || this.board.figures().hasBacklog; turn += 1) {
      if (turn === 10_000) throw new Error("The backlog does not end.");
      await this.clock.advance(500);
    }
  }

  async powerCut(ms: number): Promise<void> {
    this.board.powerCut();
    await this.clock.advance(ms);
    this.board.powerOn();
  }
}
