/** A freezer's air, which follows the relays of its board, and what people should hear about it. */
import type { Button, Ds18b20, Relay, SiteBoard } from "../../../host/exports/testing.ts";
import { addBoard } from "./devices.ts";
import { Samples } from "./samples.ts";
import type { Site } from "./site.ts";
import { MINUTE } from "./time.ts";

const [ROOM_C, LIMIT_C] = [20, -15];

export class Freezer {
  board!: SiteBoard<{ probe: Ds18b20; door: Button; compressor: Relay; heater: Relay }>;
  samples!: Samples;
  celsius = -20;
  isBroken = false;
  /** The last temperatures that the probe has measured, the newest first. */
  measured: readonly number[] = [];
  #measuredMs = 0;
  #defrostEndsMs = 0;
  #isExcused = false;

  async open(site: Site, id: string): Promise<this> {
    const { life } = site;
    const random = life.random.fork(`air of ${site.name} ${id}`);
    this.samples = new Samples(site, id, "temperature", LIMIT_C);
    this.board = await addBoard(site, id, {
      onLoss: (sinceMs) => {
        this.samples.mayLose(sinceMs);
        this.restarted();
      },
      wire: ({ probe, heater }) => {
        Object.defineProperty(probe, "celsius", { get: () => this.#measure(life.nowMs) });
        heater.onChange = (isOn) => {
          if (isOn) this.#defrostEndsMs = life.nowMs + 50 * MINUTE;
        };
      },
    });
    const about = { site: site.name, device: id };
    const mayAlert = life.tracker({
      ...about,
      what: "has measured warm air for 19 minutes",
      allows: ["THRESHOLD"],
    });
    const mustAlert = life.tracker({
      ...about,
      what: "has been too warm for 27 minutes",
      duty: {
        codes: ["THRESHOLD"],
        lastedMs: 27 * MINUTE,
        withinMs: MINUTE,
        to: site.everybody,
        isRecorded: true,
      },
    });
    let [seemsWarmMinutes, warmMinutes] = [0, 0];
    life.every(MINUTE, () => {
      const { compressor, heater, door } = this.board.parts;
      this.celsius += (ROOM_C - this.celsius) / (door.isPressed ? 60 : 250) + (random.unit() - 0.5) / 10;
      if (compressor.isOn && !this.isBroken) this.celsius -= (this.celsius + 30) / 25;
      if (heater.isOn) this.celsius += 0.5;
      // A freezer that nothing measures is an incident of its own.
      const isMeasured = life.nowMs - this.#measuredMs <= 5 * MINUTE && this.board.hasPower;
      const isDefrosting = life.nowMs < this.#defrostEndsMs;
      warmMinutes = this.celsius > LIMIT_C && isMeasured && !isDefrosting ? warmMinutes + 1 : 0;
      seemsWarmMinutes =
        (this.measured[0] ?? LIMIT_C) > LIMIT_C && !(isDefrosting && this.#isExcused)
          ? seemsWarmMinutes + 1
          : 0;
      mayAlert(seemsWarmMinutes >= 19);
      mustAlert(warmMinutes >= 27);
      if (warmMinutes >= 27 && warmMinutes % 5 === 0) this.#checkAlert(site, id);
    });
    return this;
  }

  /** A restart of the board ends a defrost. */
  restarted(): void {
    this.#defrostEndsMs = 0;
  }

  /** Whoever reads the alert must see the present temperature. */
  #checkAlert(site: Site, id: string): void {
    const { ledger, nowMs } = site.life;
    if (ledger.wasDisturbed(site.name, [id], nowMs)) return;
    for (const { code, endedMs, clearedMs, values = [] } of site.simulated.gateway.alerts())
      for (const { device, value } of code === "THRESHOLD" && !endedMs && !clearedMs ? values : [])
        if (device === id)
          ledger.expect(
            `the value in the alert of ${id}`,
            value,
            Math.min(...this.measured),
            Math.max(...this.measured),
          );
  }

  #measure(nowMs: number): number {
    const celsius = Math.round(this.celsius * 16) / 16;
    this.measured = [celsius, ...this.measured.slice(0, 1)];
    this.#measuredMs = nowMs;
    this.#isExcused = nowMs < this.#defrostEndsMs;
    this.samples.add(celsius);
    return celsius;
  }
}
