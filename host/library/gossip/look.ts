/** Asks a member what it knows, without joining its group. */
import { TardigradeError } from "../../../protocols/error.ts";
import { FLAGS, GossipMachine } from "../../core/gossip.ts";
import {
  checkText,
  type Fact,
  factsOf,
  type GossipSeams,
  type GroupMember,
  membersOf,
  RECORDS_MAX,
} from "./gossip.ts";

const ASK_MS = 50;
const SILENCE_MS = 3000;
/** A group whose facts change all the time may never be caught up with. */
const LOOK_MS_MAX = 20_000;

export interface GroupView {
  readonly members: readonly GroupMember[];
  readonly facts: readonly Fact[];
  /** Whether the view is complete. It is false if updates arrived faster than they could be fetched. */
  readonly isWhole: boolean;
}

/** Rejects with CONNECTION_FAILED. */
export function look({ wasm, clock, random, datagrams }: GossipSeams, member: string): Promise<GroupView> {
  checkText("An address", member, 1);
  const name = `onlooker-${random.u32()}`;
  const machine = new GossipMachine(wasm, {
    ...{ name, address: datagrams.address, recordsMax: RECORDS_MAX, flags: FLAGS.onlooker },
    ...{ periodMs: 1000, forgetMs: Number.MAX_SAFE_INTEGER, seed: random.u32() },
  });
  const beganMs = clock.monotonicMs();
  let heardMs = beganMs;
  return new Promise((resolve, reject) => {
    const end = (isWhole: boolean): void => {
      stopPackets();
      stopAsking();
      const records = machine.records().filter(({ key }) => key !== name);
      if (records.length > 0)
        return resolve({ members: membersOf(records), facts: factsOf(records), isWhole });
      const message = `No member answers at ${member} (UDP): check that it is running, and that it has the same gossip token.`;
      reject(new TardigradeError("CONNECTION_FAILED", message));
    };
    const stopPackets = datagrams.onPacket((packet) => {
      heardMs = clock.monotonicMs();
      if (machine.receive(0, packet).some(({ kind }) => kind === "in-step")) end(true);
    });
    const ask = (): void => {
      const nowMs = clock.monotonicMs();
      if (nowMs - heardMs > SILENCE_MS || nowMs - beganMs > LOOK_MS_MAX) return end(false);
      stopAsking = clock.alarm(ASK_MS, ask);
      for (const effect of machine.greet(member))
        if (effect.kind === "send") datagrams.send(member, effect.packet);
    };
    let stopAsking = clock.alarm(0, ask);
  });
}
