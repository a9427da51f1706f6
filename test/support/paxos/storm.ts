/**
 * One seed of weather over a stage: messages are lost, doubled and overtaken by far later ones, disks lag,
 * nodes crash, members change. Then all is mended, and a value must be decided everywhere.
 */
import assert from "node:assert/strict";
import type { RaftMember } from "../../../host/core/raft.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { isTardigradeError } from "../../../protocols/error.ts";
import { HEARTBEAT_MS, type Seat, Stage, type StageOptions } from "./stage.ts";

const SPELLS = 16;
const TURNS_A_SPELL = 12;
const NODES_MAX = 7;
const CALM_TURNS = 400;

interface Weather {
  readonly loss: number;
  readonly delay: number;
  readonly lag: number;
  readonly crashes: number;
  readonly proposals: number;
  /** Nodes that hear none of the others, nor are heard. */
  readonly apart: ReadonlySet<number>;
}
const CALM: Weather = { loss: 0, delay: 0, lag: 0, crashes: 0, proposals: 0, apart: new Set() };

export function storm(seed: number, options: Omit<StageOptions, "nodes">): Stage {
  const random = seededRandom(seed);
  const stage = new Stage({ ...options, nodes: pick(random, [3, 3, 4, 5, 5]) });
  const hasChanges = random.chance(0.5);
  let count = 0;
  const propose = (seat: Seat): void => {
    count += 1;
    refused(() => stage.propose(seat, `v${count}`.padEnd(8 + random.below(3) * 50, "_")));
  };
  for (let spell = 0; spell < SPELLS; spell += 1) {
    const weather = random.chance(0.35) ? { ...CALM, proposals: 0.05 } : weatherOf(random, stage);
    for (let turn = 0; turn < TURNS_A_SPELL; turn += 1) {
      for (const seat of stage.seats.values()) {
        while (random.chance(weather.proposals)) propose(seat);
        if (random.chance(0.05)) stage.read(seat);
        if (hasChanges && random.chance(0.02)) refused(() => change(stage, seat, random));
        if (random.chance(0.01)) refused(() => stage.act(seat, (node) => node.transfer(1 + random.below(5))));
      }
      pass(stage, weather, random);
    }
  }
  const before = count;
  for (let turn = 0; turn < CALM_TURNS; turn += 1) {
    pass(stage, CALM, random);
    const leader = [...stage.seats.values()].find(({ node }) => node?.role === "leader");
    const isNew = stage.decided.some(({ text }) => Number.parseInt(text.slice(1), 10) > before);
    if (leader !== undefined && !isNew) propose(leader);
    const hasAll = ({ id }: RaftMember) => stage.seat(id).node?.applied === stage.decided.length;
    if (isNew && leader?.node?.members.every(hasAll)) return stage;
  }
  const states = [...stage.seats.values()].map(({ id, node }) => {
    const members = node?.members.map((member) => `${member.id}${member.role[0]}`);
    return `${id} in epoch ${node?.epoch} of ${members}: ${JSON.stringify(node?.status)}`;
  });
  return assert.fail(`progress: nothing was decided everywhere after all was mended\n${states.join("\n")}`);
}

function weatherOf(random: SeededRandom, stage: Stage): Weather {
  const apart = new Set(random.chance(0.5) ? [...stage.seats.keys()].filter(() => random.chance(0.35)) : []);
  const [loss = 0, delay = 0, lag = 0] = [0, 1, 2].map(() => pick(random, [0, 0, 0.1, 0.4]));
  return {
    loss,
    delay,
    lag,
    apart,
    crashes: pick(random, [0, 0, 0.01]),
    proposals: pick(random, [0.1, 0.5]),
  };
}

/** A heartbeat's time, with a few exchanges in it. */
function pass(stage: Stage, weather: Weather, random: SeededRandom): void {
  stage.nowMs += HEARTBEAT_MS;
  for (const seat of stage.seats.values()) {
    if (random.chance(0.3)) stage.start(seat);
    stage.act(seat, (node) => node.tick(stage.nowMs, random.u32()));
    if ((seat.node?.fill ?? 0) > 0.5 || random.chance(0.02)) stage.compact(seat, random.below(4));
  }
  for (let exchange = 0; exchange < 3; exchange += 1) {
    for (const seat of stage.seats.values()) {
      if (random.chance(weather.crashes)) stage.crash(seat);
      while (seat.saves.length > 0 && !random.chance(weather.lag * 2)) stage.sync(seat);
    }
    for (const flight of stage.flights.splice(0)) {
      const isCut = weather.apart.has(flight.from) !== weather.apart.has(flight.to);
      // Some that a partition holds up come when it is over.
      if (isCut ? random.chance(0.8) : random.chance(weather.delay * 2)) stage.flights.push(flight);
      else if (!isCut && !random.chance(weather.loss)) {
        stage.deliver(flight);
        if (random.chance(weather.delay / 4)) stage.flights.push(flight);
      }
    }
  }
}

/** Any other set of members, which need not have one in common with this. */
function change(stage: Stage, seat: Seat, random: SeededRandom): void {
  if (seat.node?.role !== "leader") return;
  if (stage.seats.size < NODES_MAX) stage.add(stage.seats.size + 1, []);
  const members = [...stage.seats.keys()]
    .filter(() => random.chance(0.7))
    .map((id) => ({ id, role: random.chance(0.85) ? "voter" : "learner" }) as const);
  stage.act(seat, (node) => node.change(members));
}

function pick<T>(random: SeededRandom, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T;
}

function refused(what: () => void): void {
  try {
    what();
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
  }
}
