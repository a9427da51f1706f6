/**
 * Draws faults for a group of pumps, and judges it by its relays alone. A round has one to three overlapping faults, most of
 * them at the board on duty, and ends with a repair. Two pumps must never run together. After a single fault, and after each
 * repair, a pump must run again in time. The report also has the time without a pump, and the number of starts.
 */
import { isTardigradeError, type TestMember } from "../../../host/exports/testing.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { PumpJudge, shake } from "./pump-judge.ts";
import { type Pumps, roles, running } from "./rig.ts";

type Member = Pumps["members"][number];

/** The manual gives this limit for any single fault of a board or its wire. */
export const TAKEOVER_MS_MAX = 15_000;
/** After several faults, an election that was under way may first have to fail. */
const RECOVERY_MS_MAX = 20_000;
const DRIFT_PERCENT = 2;
/** The system stops an app after five crashes in a row. */
const HANGS_MAX = 3;

export interface StormReport {
  /** What was done and when, for a person who reads a failure. */
  readonly story: string[];
  readonly violations: string[];
  faults: number;
  /** Counts the updates that their boards have kept. */
  updates: number;
  /** The longest times without a pump, after a single fault and after a repair. */
  takeoverMs: number;
  recoveryMs: number;
  /** All time without a pump. */
  idleMs: number;
  starts: number;
}

/** Begins an update, which `force` lets restart even a board that the group needs. */
type Update = (member: Member, force: boolean) => Promise<{ ended: Promise<{ outcome: string }> }>;

interface Storm {
  update(member: Member): Promise<void>;
  readonly group: Pumps;
  readonly random: SeededRandom;
  readonly hangs: Map<Member, number>;
  watch(member: Member): void;
  /** Two blank boards would be the end of a group of three. */
  hasReplaced: boolean;
}

const FAULTS: Readonly<Record<string, (storm: Storm, member: Member) => unknown>> = {
  "power cut": (_, member) => member.powerOff(),
  "short power cut": async ({ group, random }, member) => {
    member.powerOff();
    await group.clock.advance(random.below(1500));
    member.powerOn();
  },
  hang,
  cut: ({ group }, { number }) => group.line.cut(number),
  "cannot send": ({ group }, { number }) => group.line.cut(number, "send"),
  "cannot receive": ({ group }, { number }) => group.line.cut(number, "receive"),
  "cut, then a hang as the lease ends": async (storm, member) => {
    storm.group.line.cut(member.number);
    await storm.group.clock.advance(1000 + storm.random.below(1000));
    hang(storm, member);
  },
  "cut, then a hang while the pump still runs": async (storm, member) => {
    storm.group.line.cut(member.number, "send");
    await storm.group.clock.advance(storm.random.below(7000));
    hang(storm, member);
  },
  "loose wire, then a cut": async ({ group, random }, { number }) => {
    await shake(group, { number, openMs: 2200 + random.below(1000), closedMs: 50 + random.below(1000) }, 1);
    group.line.cut(number);
  },
  split: ({ group, random }, { number }) =>
    group.line.split(group.members.length > 3 ? [number, 1 + random.below(5)] : [number]),
  noise: ({ group, random }) => group.line.setNoise(random.unit() ** 2 * 0.1),
  handover: (_, { gateway }) =>
    gateway.command("swap", {}, { timeoutMs: 500 }).catch((error) => {
      if (!isTardigradeError(error) || error.code === "APP_TRAP") throw error;
    }),
  replacement: async (storm, { number }) => {
    if (storm.hasReplaced) return;
    storm.hasReplaced = true;
    storm.watch(await storm.group.replace(number));
  },
  update: (storm, member) => storm.update(member),
  "loss of all power": ({ group }) => {
    for (const member of group.members) member.powerOff();
  },
};
/** These can leave no majority, or have no moment from which a takeover counts. */
const TOTAL_FAULTS = ["noise", "loss of all power", "update"];
const UPDATE_MS_MAX = 120_000;

/** Stops at the first violation. `onPump` can simulate what a pump does. */
export async function runStorm<Parts extends Member["parts"]>(
  group: Pumps,
  options: {
    seed: number;
    faults: number;
    update?: Update;
    onPump?: (member: TestMember<Parts>, isOn: boolean) => void;
  },
): Promise<StormReport> {
  const { clock } = group;
  const report: StormReport = {
    story: [],
    violations: [],
    faults: 0,
    updates: 0,
    takeoverMs: 0,
    recoveryMs: 0,
    idleMs: 0,
    starts: 0,
  };
  const random = seededRandom(options.seed);
  const startMs = clock.nowMs;
  const stamped = (what: string) => `${((clock.nowMs - startMs) / 1000).toFixed(2)} s: ${what}`;
  let startedMs = startMs;
  const judge = new PumpJudge(group);
  const watch = (member: Member): void => judge.watch(member);
  judge.onChange = (member, isOn) => {
    options.onPump?.(member as TestMember<Parts>, isOn);
    if (isOn) startedMs = clock.nowMs;
    report.story.push(stamped(`pump ${member.number} ${isOn ? "on" : "off"}`));
    if (running(group).length > 1) report.violations.push(stamped(`pumps ${running(group)} run together`));
  };
  const waitFor = (what: string, condition: () => boolean, withinMs: number) =>
    clock.until(condition, withinMs).catch((error) => {
      if (!isTardigradeError(error) || error.code !== "TIMED_OUT") throw error;
      return void report.violations.push(stamped(what));
    });
  const isPumping = () => running(group).length > 0;
  const updating = new Map<Member, unknown>();
  const update = async (member: Member): Promise<void> => {
    const { ended } = (await options.update?.(member, random.chance(0.5))) ?? {};
    updating.set(member, ended);
    ended
      ?.then(({ outcome }) => {
        report.story.push(stamped(`update of board ${member.number} ${outcome}`));
        if (outcome === "confirmed") report.updates += 1;
      })
      // A newer update or a replacement of the board ends it early.
      .catch((error) => error.code === "UPDATE_BUSY" || report.violations.push(stamped(error.message)))
      .finally(() => updating.get(member) === ended && updating.delete(member));
  };
  const storm: Storm = { update, group, random, hangs: new Map(), watch, hasReplaced: false };
  await waitFor("no pump at first", isPumping, RECOVERY_MS_MAX);
  while (report.faults < options.faults && report.violations.length === 0) {
    for (const member of group.members) member.setDrift((random.below(3) - 1) * DRIFT_PERCENT);
    await clock.advance(1000 + random.below(1000));
    await waitFor("a board has not joined", () => !roles(group).includes("joining"), RECOVERY_MS_MAX);
    storm.hasReplaced = false;
    const beganMs = clock.nowMs;
    const all = Object.keys(FAULTS).flatMap((name) =>
      name !== "update" ? name : options.update ? [name, name, name] : [],
    );
    const names = Array.from({ length: 1 + random.below(3) }, () => all[random.below(all.length)] as string);
    for (const name of names) {
      const anyone = 1 + random.below(group.members.length);
      const member = group.member(random.chance(0.7) ? (running(group)[0] ?? anyone) : anyone);
      report.story.push(stamped(`${name} at board ${member.number}`));
      await FAULTS[name]?.(storm, member);
      await clock.advance(random.below(random.chance(0.5) ? 200 : 3000));
    }
    report.faults += names.length;
    if (names.length === 1 && !TOTAL_FAULTS.includes(names[0] as string)) {
      // By then, the first pump has stopped if it ever will.
      await clock.advance(Math.max(0, beganMs + 7000 - clock.nowMs));
      await waitFor("no takeover", isPumping, beganMs + TAKEOVER_MS_MAX - clock.nowMs);
      report.takeoverMs = Math.max(report.takeoverMs, startedMs - beganMs);
    } else await clock.advance(random.below(10_000));
    repair(storm);
    report.story.push(stamped("repair"));
    const waitedMs = await waitFor("no recovery", isPumping, RECOVERY_MS_MAX);
    report.recoveryMs = Math.max(report.recoveryMs, waitedMs ?? 0);
    await waitFor("an update has not ended", () => updating.size === 0, UPDATE_MS_MAX);
    // A pump that is on now may belong to a board that hangs.
    await clock.advance(4000);
    await waitFor("no lasting recovery", isPumping, RECOVERY_MS_MAX);
  }
  // A fault costs one start, and its repair or a failed election may cost another.
  if (judge.starts > 1 + 2 * report.faults)
    report.violations.push(`${judge.starts} starts for ${report.faults} faults`);
  return { ...report, idleMs: judge.idleMs, starts: judge.starts };
}

function hang({ hangs }: Storm, member: Member): void {
  hangs.set(member, (hangs.get(member) ?? 0) + 1);
  member.hang();
}

function repair({ group, hangs }: Storm): void {
  group.line.repair();
  for (const member of group.members) {
    if ((hangs.get(member) ?? 0) >= HANGS_MAX - 1) {
      member.powerOff();
      hangs.delete(member);
    }
    member.powerOn();
  }
}

/** Returns the violations with the end of the story, or an empty string. */
export function verdictOf({ violations, story }: StormReport): string {
  return violations.length === 0 ? "" : [...violations, "after:", ...story.slice(-25)].join("\n");
}
