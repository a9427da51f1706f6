/** A board with a schedule, opposite a gateway of few lines whose clock a story sets. The ledger has the true times. */
import assert from "node:assert/strict";
import { Circuit } from "../../../boards/parts/circuit.ts";
import { Ds3231 } from "../../../boards/parts/ds3231.ts";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { virtualModules } from "../../../host/simulation/tools/firmware/virtual-target.ts";
import { encodeTimeAnswer, readTimeQuestion } from "../../../protocols/app-data.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { PROTOCOL_MINOR } from "../../../protocols/table.ts";

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
export const APP = "test/fixtures/apps/timed-meals/app.ts";
/** This is what the app does each day by the true time. */
export const MEALS = ["08:00 fed", "08:06 fed", "08:12 fed", "08:20 refused"];

const modules = await virtualModules(await buildApp({ path: APP, board: "virtual", isDraft: true }));

export interface Setup {
  /** An honest gateway knows whether its clock is right, an unaware one does not, and an old one never answers. */
  readonly gateway: "honest" | "unaware" | "old";
  /** How far the clock chip is ahead. Without this, the board has none. */
  readonly chipMs?: number;
  readonly gatewayMs?: number;
}

export class ClockStory {
  readonly clock = new SimulatedClock({ wallMs: Date.parse("2026-01-10T07:57:30Z"), isPure: true });
  readonly chip = new Ds3231({ sda: 16, scl: 17 });
  readonly board: VirtualBoard;
  /** Each event of the app, after the true time at which it happened. */
  readonly events: string[] = [];
  readonly errors: number[] = [];
  /** How far the gateway's clock is ahead. */
  gatewayMs: number;
  readonly #kind: Setup["gateway"];
  #stored = { boot: 0, seq: 0 };

  constructor({ gateway, chipMs, gatewayMs = 0 }: Setup) {
    this.#kind = gateway;
    this.gatewayMs = gatewayMs;
    const circuit = new Circuit(chipMs === undefined ? [] : [this.chip]);
    const send = (bytes: Uint8Array): boolean => {
      const decoded = decodeMessage(bytes);
      assert(decoded.ok);
      const answer = this.#answerTo(decoded.message);
      if (answer) this.clock.alarm(20, () => this.board.receive(encodeMessage(answer)));
      return true;
    };
    this.board = new VirtualBoard({
      ...modules,
      id: "feeder",
      clock: this.clock,
      circuit,
      random: () => 7,
      link: { kind: "message", send },
      onTrap: (error) => assert.fail(error as Error),
    });
    if (chipMs !== undefined) this.chip.timeMs = this.clock.wallMs() + chipMs;
    this.board.setLink(true);
    this.board.powerOn();
  }

  get chipErrorMs(): number {
    return Math.abs(this.chip.timeMs - this.clock.wallMs());
  }

  /** The gateway comes back with another time. */
  setGateway(aheadMs: number): void {
    this.gatewayMs = aheadMs;
    this.board.setLink(false);
    this.board.setLink(true);
  }

  cutPower(): void {
    this.board.powerCut();
    this.board.powerOn();
  }

  #answerTo(message: Message): Message | undefined {
    const wallMs = Math.floor(this.clock.wallMs() + this.gatewayMs);
    if (message.kind === "hello")
      return {
        kind: "welcome",
        session: message.session,
        code: 0,
        ...this.#stored,
        window: 8,
        wallMs,
        minor: PROTOCOL_MINOR,
      };
    const question = message.kind === "appData" && this.#kind !== "old" && readTimeQuestion(message.bytes);
    if (question) {
      const known = this.gatewayMs === 0 ? "synchronised" : "unsynchronised";
      return {
        kind: "appData",
        bytes: encodeTimeAnswer(question.id, this.#kind === "honest" ? known : "unknown", wallMs),
      };
    }
    if (!("seq" in message && "uptimeUs" in message)) return undefined;
    const { boot, seq } = message;
    if (boot > this.#stored.boot || seq > this.#stored.seq) {
      this.#stored = { boot, seq };
      const time = new Date(this.clock.wallMs() + 2000).toISOString().slice(11, 16);
      if (message.kind === "event") this.events.push(`${time} ${message.name}`);
      if (message.kind === "error") this.errors.push(message.code);
    }
    // A real link's delay varies.
    return { kind: "durableAck", ...this.#stored, wallMs: wallMs - 10 * (seq % 3) };
  }
}

const EVENTS = {
  "two hours behind": (story) => story.setGateway(-2 * HOUR),
  "three days behind": (story) => story.setGateway(-3 * DAY),
  "twelve hours ahead": (story) => story.setGateway(12 * HOUR),
  "a day ahead": (story) => story.setGateway(DAY),
  corrected: (story) => story.setGateway(0),
  "time passes": () => {},
  "power cut": (story) => story.cutPower(),
} satisfies Record<string, (story: ClockStory) => void>;
type Event = keyof typeof EVENTS;

/**
 * Plays every order of so many events, five minutes apart, and returns those in which the meals or the chip have left
 * the true time. A board without a chip cannot know the time after a power cut, so its stories have none.
 */
export async function wrongOrders(setup: Setup, length: number): Promise<string[]> {
  const hasChip = setup.chipMs !== undefined;
  const names = (Object.keys(EVENTS) as Event[]).filter((name) => hasChip || name !== "power cut");
  let orders: Event[][] = [[]];
  for (let at = 0; at < length; at += 1)
    orders = orders.flatMap((order) => names.map((name) => [...order, name]));
  const wrong: string[] = [];
  for (const order of orders) {
    const story = new ClockStory(setup);
    await story.clock.advance(MINUTE);
    for (const name of order) {
      EVENTS[name](story);
      await story.clock.advance(5 * MINUTE);
    }
    await story.clock.advance((23 - 5 * length) * MINUTE);
    if (story.events.join() !== MEALS.join() || (hasChip && story.chipErrorMs > 2000))
      wrong.push(`${order.join(", ")}: ${story.events.join(", ")}`);
  }
  return wrong;
}

export const SETUPS: readonly Setup[] = [
  { gateway: "honest", chipMs: 0 },
  { gateway: "old", chipMs: 0 },
  { gateway: "honest" },
];
