// @module-tag slow
/** Two boards whose cables changed places, and boards that were replaced: names and histories stay apart. */
import { describe, expect, test } from "vitest";
import type { VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import { createBackoff } from "../../../../host/core/policy/backoff.ts";
import type { GatewayOptions } from "../../../../host/gateway/assembly/gateway.ts";
import { REOPEN } from "../../../../host/gateway/devices/links/serial-link.ts";
import { ANSWER_MS, ASKED_MS, SerialNames } from "../../../../host/gateway/devices/links/serial-names.ts";
import { type SimulatedLine, SimulatedSerial } from "../../../../host/simulation/machine/serial.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { StateStore } from "../../../../host/store/state-store.ts";
import { openTestCore } from "../../../support/core.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { accountOf, streamBoard } from "../../../support/gateway/serial-world.ts";

const PORTS = ["/dev/ttyACM0", "/dev/ttyACM1"] as const;
const DEVICES = ["north", "south"] as const;
/** Longer than a hello's repetition after its first loss, and a port's next opening. */
const SETTLE_MS = 20_000;

/** Two ports, and boards that may hang at either. */
class Bench extends GatewayWorld {
  readonly serial = new SimulatedSerial({ clock: this.clock, random: this.random.fork("serial") });
  readonly lines: readonly SimulatedLine[] = PORTS.map((port) => this.serial.line(port));
  readonly at: (VirtualBoard | undefined)[] = [undefined, undefined];

  constructor() {
    super();
    for (const [index, line] of this.lines.entries()) {
      line.onData((bytes) => this.at[index]?.receive(bytes));
      line.onReady(() => this.at[index]?.linkReady());
    }
  }

  options(devices: readonly string[] = DEVICES): Pick<GatewayOptions, "serial"> {
    return {
      serial: {
        ports: this.serial.ports(),
        links: PORTS.map((port, index) => ({ port, baudRate: 115_200, device: devices[index] as string })),
        backoff: createBackoff({ core: openTestCore(), random: this.random.fork("reopen") }, REOPEN),
      },
    };
  }

  async board(chipId: bigint): Promise<VirtualBoard> {
    const random = this.random.fork(`board ${chipId}`);
    const send = (bytes: Uint8Array): boolean => this.lines[this.at.indexOf(board)]?.send(bytes) ?? true;
    const board = await streamBoard({ id: `${chipId}`, clock: this.clock, random, send, chipId });
    board.setLink(true);
    board.powerOn();
    return board;
  }

  /** Pulls both cables, and puts these boards in. */
  async plug(boards: readonly (VirtualBoard | undefined)[]): Promise<void> {
    for (const line of this.lines) line.unplug();
    await this.clock.advance(100);
    this.rewire(boards);
    for (const [index, line] of this.lines.entries()) if (boards[index] !== undefined) line.plug();
    await this.clock.advance(SETTLE_MS);
  }
  /** Behind adapters that stay where they are: no port is closed. */
  rewire(boards: readonly (VirtualBoard | undefined)[]): void {
    this.at.splice(0, 2, ...boards);
  }

  async restart({ devices, state }: { devices?: readonly string[]; state?: StateStore } = {}): Promise<void> {
    this.serial.kill();
    await this.crash("kill", { ...this.options(devices), ...(state === undefined ? {} : { state }) });
    await this.clock.advance(SETTLE_MS);
  }

  chips(): readonly (string | undefined)[] {
    return DEVICES.map((device) => this.gateway.device(device)?.chipId?.replace(/^0+/, ""));
  }
  moves(): readonly string[] {
    return (
      this.gateway
        .errors()
        .find(({ code }) => code === "BOARD_MOVED")
        ?.last.map(({ message }) => message) ?? []
    );
  }
  codes(): readonly string[] {
    return this.gateway.errors().map(({ code }) => code);
  }
}

async function bench(chips: readonly [bigint, bigint] = [0xaan, 0xbbn]) {
  const world = new Bench();
  await world.open(world.options());
  const boards = [await world.board(chips[0]), await world.board(chips[1])] as const;
  await world.plug(boards);
  return { world, boards };
}

/** Every message of both boards is stored once under its own name. */
async function expectWhole(world: Bench, boards: readonly VirtualBoard[]): Promise<void> {
  for (const board of boards) board.pauseApp();
  await world.clock.advance(10_000);
  for (const [index, device] of DEVICES.entries()) {
    const { readingsProduced, readingsBatched, messagesHeld } = (boards[index] as VirtualBoard).figures();
    expect([device, messagesHeld]).toEqual([device, 0]);
    const { readings, gaps, twice } = accountOf(await world.records(), device);
    expect({ device, readings, gaps, twice }).toEqual({
      device,
      readings: readingsProduced - readingsBatched,
      gaps: 0,
      twice: [],
    });
  }
}

describe("two boards at serial ports", () => {
  test("that change places keep their names, and nothing is lost or mixed; nor after a restart", async () => {
    const { world, boards } = await bench();
    expect(world.chips()).toEqual(["AA", "BB"]);
    await world.plug([boards[1], boards[0]]);
    expect(world.moves()).toEqual([
      expect.stringMatching(
        /board of (north|south) \(chip 0{14}(AA|BB)\) has moved to \S+, which is configured for (south|north)\. It keeps the id \1/,
      ),
    ]);
    expect(world.codes()).not.toContain("BOARD_REPLACED");
    expect(DEVICES.map((device) => world.gateway.device(device)?.state)).toEqual(["online", "online"]);
    const answer = await world.settle(
      world.gateway.command("south", { name: "water", args: { seconds: 1 } }),
    );
    expect(answer).toMatchObject({ state: "acked" });
    // Also where the state is lost, and built anew from the log.
    await world.restart();
    expect(world.chips()).toEqual(["AA", "BB"]);
    await world.plug(boards);
    expect(world.chips()).toEqual(["AA", "BB"]);
    expect(world.moves()[0]).toMatch(/is back at its configured port \S+/);
    await expectWhole(world, boards);
  });

  test("that change places behind their adapters, while their ports stay open", async () => {
    const { world, boards } = await bench();
    world.rewire([boards[1], boards[0]]);
    await world.clock.advance(SETTLE_MS);
    expect(world.codes()).not.toContain("CHIP_ID_TWICE");
    expect(world.chips()).toEqual(["AA", "BB"]);
    await expectWhole(world, boards);
  });

  test("a new board takes the name of the one that it replaces", async () => {
    const { world, boards } = await bench();
    const spare = await world.board(0xccn);
    await world.plug([spare, boards[1]]);
    expect(world.chips()).toEqual(["CC", "BB"]);
    expect(world.codes()).toContain("BOARD_REPLACED");
    expect(world.codes()).not.toContain("BOARD_MOVED");
  });

  test("whose ports were exchanged in the configuration have the names that it says", async () => {
    const { world } = await bench();
    const { state } = world;
    await world.restart({ devices: ["south", "north"], state });
    expect(world.chips()).toEqual(["BB", "AA"]);
    expect(world.codes()).not.toContain("BOARD_MOVED");
    await world.restart({ devices: ["south", "north"], state });
    expect(world.chips()).toEqual(["BB", "AA"]);
  });

  test("with copies of one flash chip are told apart by their ports", async () => {
    const { world, boards } = await bench([0xaan, 0xaan]);
    expect(DEVICES.map((device) => world.gateway.device(device)?.state)).toEqual(["online", "online"]);
    expect(world.codes()).toContain("CHIP_ID_TWICE");
    expect(world.codes()).not.toContain("BOARD_MOVED");
    await expectWhole(world, boards);
  });
});

test("a board that is not there to answer has moved; so it has where the state is damaged", async () => {
  const bindings = DEVICES.map((device, index) => ({ device, port: PORTS[index] as string, baudRate: 9600 }));
  const state = memoryState();
  const names = new SerialNames(bindings, { state, chipOf: () => "" });
  const hear = (bound: string, chipId: string, nowMs: number) =>
    names.hear(bound, { chipId, nowMs, isHeard: () => true });
  expect(hear("north", "A", -2 * ASKED_MS)).toEqual({ kind: "is", device: "north" });
  expect(hear("south", "A", 10 - ASKED_MS - 1)).toEqual({ kind: "ask", device: "north" });
  // That one went away again.
  expect(hear("south", "A", 10)).toEqual({ kind: "ask", device: "north" });
  expect(hear("south", "A", 900)).toEqual({ kind: "wait" });
  expect(hear("south", "A", 10 + ANSWER_MS)).toEqual({ kind: "moved", device: "north", other: "south" });
  expect([names.at("north"), names.at("south")]).toEqual(["south", "north"]);
  // Without a number, a board is whoever belongs there.
  expect(hear("north", "", 5000)).toEqual({ kind: "is", device: "south" });
  await state.transaction((transaction) => transaction.put("gateway/serial-names", new Uint8Array(9)));
  const after = new SerialNames(bindings, { state, chipOf: (device) => (device === "north" ? "A" : "") });
  const met = after.hear("south", { chipId: "A", nowMs: 0, isHeard: () => false });
  expect(met).toEqual({ kind: "moved", device: "north", other: "south" });
});
