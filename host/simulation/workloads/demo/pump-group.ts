/** The demo's group: three boards on one RS-485 line keep one of two pumps running. The drill cuts the one on duty. */
import { join } from "node:path";
import { packageRoot } from "../../../../boards/package-files.ts";
import type { PulseMeter } from "../../../../boards/parts/pulse-meter.ts";
import type { Relay } from "../../../../boards/parts/relay.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { systemClock } from "../../../io/clock.ts";
import { systemRandom } from "../../../io/random.ts";
import type { Dispose } from "../../../io/seams.ts";
import { SimulatedClock } from "../../machine/clock.ts";
import { keepPace } from "../../machine/paced-clock.ts";
import { seededRandom } from "../../machine/random.ts";
import { usableWiring } from "../../tools/firmware/image-folder.ts";
import { prepareMember } from "../../tools/firmware/test-group.ts";
import { SharedLine } from "../../tools/firmware/test-line.ts";
import { assemble } from "../../tools/firmware/wiring.ts";
import { deviceName } from "../../tools/live-boards/run-boards.ts";
import { type LateBoard, lateBoard, type SiteAddress } from "./late-board.ts";

export const GROUP_APP: string = join(packageRoot(), "firmware/apps/pump-group/app.ts");
export const GROUP_SIZE = 3;
const FLOW_HERTZ = 5;
/** The first pump runs so long before the drill cuts its board. */
const PUMPING_MS = 3_000;
const LOOK_MS = 100;
/** The example's own test allows the standby pump ten seconds. */
const TAKEOVER_MS_MAX = 10_000;

export interface GroupCount {
  /** The board whose pump runs at the end. */
  readonly duty?: string;
  /** The board whose power the drill has cut. */
  readonly cut?: string;
  /** The time from that cut until another pump ran, or until the end if none did. */
  readonly withoutPumpMs?: number;
  /** Two pumps never ran together, and the standby pump was not overdue. */
  readonly isRight: boolean;
}

export interface GroupFigures {
  connected: number;
  produced: number;
  dropped: number;
  /** Messages that wait for the gateway, and readings that are in no message yet. */
  waiting: number;
}

interface Member extends LateBoard {
  readonly pump: Relay;
}

export class PumpGroup {
  readonly #clock = new SimulatedClock();
  readonly #members: Member[] = [];
  #stopClock: Dispose = () => {};
  #stopDrill: Dispose = () => {};
  /** A board without power has no figures, so these are its last ones. */
  #cut: { id: string; atMs: number; produced: number; dropped: number } | undefined;
  #takeoverMs: number | undefined;
  #hasOverlapped = false;

  async open(app: BuiltApp, address: SiteAddress): Promise<void> {
    const clock = this.#clock;
    const line = new SharedLine(clock, seededRandom(systemRandom().u32()));
    const wiring = usableWiring(GROUP_APP);
    for (let number = 1; number <= GROUP_SIZE; number += 1) {
      const { circuit, parts } = assemble(wiring);
      const transceiver = prepareMember(parts, number);
      const opened = await lateBoard(app, {
        ...address,
        id: deviceName("pumps", number - 1),
        clock,
        circuit,
      });
      line.attach({ number, transceiver, target: opened, clock });
      const pump = parts.pump as Relay;
      pump.onChange = (isOn) => {
        (parts.flow as PulseMeter).hertz = isOn ? FLOW_HERTZ : 0;
        this.#hasOverlapped ||= this.#pumping.length > 1;
        if (isOn && this.#cut) this.#takeoverMs ??= clock.monotonicMs() - this.#cut.atMs;
      };
      this.#members.push({ ...opened, pump });
    }
    for (const { board } of this.#members) board.powerOn();
    this.#stopClock = keepPace(clock, systemClock());
  }

  get #pumping(): readonly Member[] {
    return this.#members.filter(({ pump }) => pump.isOn);
  }

  /**
   * Cuts the power of the board on duty, once its pump has run for a while. A power cut erases what waits in a board's
   * RAM. So this waits until nothing does, and the count of readings still judges the gateway alone.
   */
  cutDutyBoard(pumpedMs = 0): void {
    const [duty] = this.#pumping;
    const figures = duty?.board.figures();
    if (duty && figures && pumpedMs >= PUMPING_MS && figures.messagesHeld + figures.readingsBatched === 0) {
      const { readingsProduced: produced, readingsDropped: dropped } = figures;
      this.#cut = { id: duty.board.id, atMs: this.#clock.monotonicMs(), produced, dropped };
      duty.close();
      return;
    }
    this.#stopDrill = this.#clock.alarm(LOOK_MS, () => this.cutDutyBoard(duty ? pumpedMs + LOOK_MS : 0));
  }

  get figures(): GroupFigures {
    const sum = {
      connected: 0,
      produced: this.#cut?.produced ?? 0,
      dropped: this.#cut?.dropped ?? 0,
      waiting: 0,
    };
    for (const { board } of this.#members) {
      const figures = board.figures();
      sum.connected += Number(figures.sessionOpen);
      sum.produced += figures.readingsProduced;
      sum.dropped += figures.readingsDropped;
      sum.waiting += figures.messagesHeld + figures.readingsBatched;
    }
    return sum;
  }

  get count(): GroupCount {
    const [duty] = this.#pumping;
    const cut = this.#cut;
    const withoutPumpMs = cut ? Math.round(this.#takeoverMs ?? this.#clock.monotonicMs() - cut.atMs) : 0;
    return {
      ...(duty && { duty: duty.board.id }),
      ...(cut && { cut: cut.id, withoutPumpMs }),
      isRight: !this.#hasOverlapped && withoutPumpMs <= TAKEOVER_MS_MAX,
    };
  }

  /** Stops the apps, so that their readings can be counted. */
  pause(): void {
    this.#stopDrill();
    for (const { board } of this.#members) board.pauseApp();
  }

  async close(): Promise<void> {
    this.#stopClock();
    await Promise.all(this.#members.map((member) => member.close()));
  }
}
