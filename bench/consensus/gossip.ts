/**
 * Gossip in simulated time, with Lifeguard beside plain SWIM: a group under loss in which members die, and
 * then in which some are slow, as in the paper's experiments. The paper's figures (Dadgar, Phillips and
 * Currey, 2018, tables IV to VI) are of real processes without loss, and of a smaller group.
 */
import { crc32 } from "node:zlib";
import { Group } from "../../test/support/gossip/group.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

export interface GossipOptions {
  /** Default 500. */
  readonly members?: number;
  /** Default 0.3. */
  readonly loss?: number;
  readonly seed?: number;
}

/** Seal, UDP and IPv4. */
const OVERHEAD_BYTES = 32 + 28;
const DEATHS = 5;
const DYING_MS = 60_000;
/** A slow member stands still for 16 s, and then runs for 0.1 s. */
const [STALL_MS, BREATH_MS, SLOW_MS] = [16_000, 100, 65_000];

interface Figures {
  readonly firstS: number;
  readonly allS: number;
  readonly alarms: number;
  readonly slowAlarms: number;
  readonly bytesPerS: number;
  readonly factS: number;
}

export function gossipRows({ members = 500, loss = 0.3, seed = 1 }: GossipOptions = {}): BenchRow[] {
  const [ours, plain] = [true, false].map((lifeguard) => measure({ members, loss, seed }, lifeguard));
  const row = (figure: keyof Figures, claim: string, unit: string, note: string): BenchRow =>
    benchRow({
      claim: `gossip, ${members} members, ${Math.round(loss * 100)} % loss: ${claim}`,
      unit,
      ours: ours?.[figure] ?? 0,
      peer: { name: "ours without Lifeguard", version: "", value: plain?.[figure] ?? 0 },
      better: "less",
      checksum: crc32(`${members} ${loss} ${seed}`).toString(16).padStart(8, "0"),
      note,
    });
  return [
    row(
      "firstS",
      "the first knows of a death",
      "s",
      `median of ${DEATHS}; the paper: 12.45 s, without 12.44 s`,
    ),
    row("allS", "all know of it", "s", "the paper: 12.91 s, without 12.90 s"),
    row("factS", "all have a fact", "s", `median of ${DEATHS}; who misses the rumour waits for a digest`),
    row(
      "alarms",
      "false deaths in a minute",
      "events",
      "each member that holds a living one for dead counts",
    ),
    row(
      "slowAlarms",
      "false deaths of healthy members while 2 % are slow",
      "events",
      "the paper: 1.53 % of SWIM's",
    ),
    row("bytesPerS", "sent by a member", "B/s", "with seal, UDP and IP; the paper: 98 % of SWIM's"),
  ];
}

function measure({ members, loss, seed }: Required<GossipOptions>, lifeguard: boolean): Figures {
  const group = new Group(seed);
  const { clock, network } = group;
  const options = { lifeguard, recordsMax: members + 16, seeds: ["h0"] };
  const all = Array.from({ length: members }, (_, host) => {
    clock.advanceSync(7);
    return group.start(host, { ...options, name: `site-${host}/box` });
  });
  const isWhole = (): boolean => all.every(({ gossip }) => gossip.members().length === members);
  do clock.advanceSync(10_000);
  while (!isWhole());
  network.conditions = { loss, duplication: 0, delayMsMin: 1, delayMsMax: 20 };
  clock.advanceSync(10_000);

  const beganMs = clock.monotonicMs();
  const passedS = (): number => (clock.monotonicMs() - beganMs) / 1000;
  const known = new Map(all.slice(-DEATHS).map(({ name }) => [name, new Map<number, number>()]));
  const slow = new Set<string>();
  const heardS = new Map<string, number[]>(all.slice(0, DEATHS).map(({ name }) => [name, []]));
  let [alarms, bytes] = [0, 0];
  for (const { gossip, host } of all) {
    gossip.onFact(({ value }) => heardS.get(value)?.push(passedS()));
    gossip.onMember(({ name, state }) => {
      if (state !== "dead" || slow.has(name)) return;
      const times = known.get(name);
      if (times === undefined) alarms += 1;
      else if (!times.has(host)) times.set(host, passedS());
    });
  }
  group.onSend = (_, __, packet) => {
    bytes += packet.length + OVERHEAD_BYTES;
  };
  for (const { host } of all.slice(-DEATHS)) group.crash(host);
  for (const { gossip, host, name } of all.slice(0, DEATHS)) gossip.set(`site-${host}/pump`, name);
  clock.advanceSync(DYING_MS);
  const living = members - DEATHS;
  const times = [...known.values()].map((one) => [...one.values()]);
  if ([...heardS.values(), ...times].some(({ length }) => length < living))
    throw new Error("After a minute some member does not know of a death, or lacks a fact.");
  const median = (values: number[]): number => values.sort((a, b) => a - b)[values.length >> 1] ?? 0;
  const figures = {
    firstS: median(times.map((one) => Math.min(...one))),
    allS: median(times.map((one) => Math.max(...one))),
    factS: median([...heardS.values()].map((one) => Math.max(...one))),
    alarms,
    bytesPerS: bytes / living / (DYING_MS / 1000),
  };

  for (const { name, clock: own } of all.slice(1, 1 + Math.ceil(members / 50))) {
    const stall = (): void => {
      own.pause();
      clock.alarm(STALL_MS, () => own.resume());
      clock.alarm(STALL_MS + BREATH_MS, stall);
    };
    slow.add(name);
    stall();
  }
  clock.advanceSync(SLOW_MS);
  return { ...figures, slowAlarms: alarms - figures.alarms };
}
