/**
 * Draws a drill from a seed. It has faults of faults.ts, and some whose alert does not name their cause.
 * Before each fault, somebody makes harmless changes to settings.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { SeededRandom } from "../../machine/random.ts";
import { BOARDS, type DrillSite } from "./drill-site.ts";
import { type DrillFault, FAULTS } from "./faults.ts";

const MINUTE_MS = 60_000;
const DRAWN = 20;
const ELSEWHERE = 7;
const HARMLESS = 3;
/** The time in which the harmless changes are made, and the traces of the last fault fade. */
const LULL_MS = 20 * MINUTE_MS;

export function drawnFaults(random: SeededRandom): readonly DrillFault[] {
  const usual = FAULTS.map((fault) => ({ fault, place: random.unit() })).sort((a, b) => a.place - b.place);
  const faults = usual.slice(0, DRAWN - ELSEWHERE).map(({ fault }) => fault);
  for (let count = 0; count < ELSEWHERE; count += 1) {
    const draw = [warmedBySetting, trappedBySetting, warmedByNeighbour][random.below(3)] ?? warmedBySetting;
    faults.splice(random.below(faults.length + 1), 0, draw(random));
  }
  return faults;
}

export async function lull(site: DrillSite, random: SeededRandom): Promise<void> {
  for (const id of BOARDS)
    void site.ownerOf(id)?.gateway.note(id, { place: id === "freezer" || id === "shelf-2" ? "store" : "" });
  for (let count = 0; count < HARMLESS; count += 1) {
    const id = BOARDS[random.below(BOARDS.length)] ?? "fridge";
    const brightness = random.below(1000);
    site.world.after(random.unit() * LULL_MS, () => desire(site, id, { brightness }));
  }
  await site.world.pass(LULL_MS);
}

function warmedBySetting(random: SeededRandom): DrillFault {
  const target = random.below(1000);
  const afterMs = random.unit() * 4 * MINUTE_MS;
  return {
    name: "a setting warms the freezer",
    code: "THRESHOLD",
    says: "above 10 °C",
    cause: "setting target",
    withinMinutes: 7,
    endsMinutes: 6,
    inject: (site) => {
      const { freezer } = site.boards;
      desire(site, "freezer", { target });
      site.world.after(afterMs, () => Object.assign(freezer, { shows: (celsius: number) => celsius + 10 }));
      return () => Object.assign(freezer, { shows: (celsius: number) => celsius });
    },
  };
}

function trappedBySetting(random: SeededRandom): DrillFault {
  const id = BOARDS[random.below(BOARDS.length)] ?? "fridge";
  const divisor = random.below(1000);
  return {
    name: "a setting makes an app trap",
    code: "APP_TRAP",
    says: "runtime error",
    cause: "setting divisor",
    withinMinutes: 2,
    endsMinutes: 6,
    inject: (site) => {
      const board = site.boards[id];
      desire(site, id, { divisor });
      board.hasBug = true;
      return () => {
        board.hasBug = false;
        for (const isOn of [false, true]) board.setPower(isOn);
      };
    },
  };
}

/** A heater beside shelf-2 comes on in bursts, and the freezer follows later. */
function warmedByNeighbour(random: SeededRandom): DrillFault {
  const lagMs = (1 + 2 * random.unit()) * MINUTE_MS;
  const bursts = Array.from({ length: 5 }, (_, at) => (at + random.unit()) * 1.5 * MINUTE_MS);
  return {
    name: "a neighbour warms the freezer",
    code: "THRESHOLD",
    says: "above 10 °C",
    cause: "of shelf-2",
    withinMinutes: 14,
    endsMinutes: 6,
    inject: ({ boards, world: { clock } }) => {
      const beganMs = clock.monotonicMs();
      const heat = (lateMs: number): number =>
        bursts.filter((ms) => clock.monotonicMs() > beganMs + ms + lateMs).length;
      boards["shelf-2"].shows = (celsius) => celsius + 3 * heat(0);
      boards.freezer.shows = (celsius) => celsius + 2 * heat(lagMs);
      return () => {
        for (const board of [boards["shelf-2"], boards.freezer]) board.shows = (celsius) => celsius;
      };
    },
  };
}

function desire(site: DrillSite, id: string, patch: Readonly<Record<string, number>>): void {
  void site.ownerOf(id)?.gateway.setDesired(id, patch).catch(ignoring(OUTAGES, DISK_FAILURES));
}
