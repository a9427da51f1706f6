/**
 * Commands of PBFT's transcripts. STATUS messages are delivered and not shown, unless they suspect.
 *
 *   nodes N [PERIOD]      N replicas, with a checkpoint every PERIOD slots (4)
 *   ask WORD [ID…]        a client's request reaches these replicas, or all
 *   lose KIND FROM TO     such messages are lost from now on; * is any
 *   heal                  none are lost
 *   forge FROM TO KIND VIEW SLOT [WORD…]    a message that FROM signs; no client has signed a word with a !
 *   stall ID, sync ID     its disk stops, and goes on
 *   restart ID            a power cut
 *   time MS               passes, while messages are delivered
 *   settle, status
 *   quietly COMMAND…      without the messages
 */

import {
  batchOf,
  decode,
  encode,
  PBFT,
  partsOf,
} from "../../../host/simulation/workloads/cluster/pbft-messages.ts";
import { simulatedSigner } from "../../../host/simulation/workloads/cluster/signers.ts";
import { concat } from "../../../protocols/bytes.ts";
import type { Director, Opening } from "../transcripts.ts";
import { Replica, requestOf, TIMES, wordsOf } from "./replica.ts";

const NAMES = new Map<number, string>(
  Object.entries(PBFT).map(([name, kind]) => [kind, name.replace(/[A-Z]/, (big) => `-${big.toLowerCase()}`)]),
);
const SUSPECTS = 2;

export const pbftOpening: Opening = ([, count, period = "4"], say) =>
  new Stage(Number(count), Number(period), say);

class Stage implements Director {
  readonly #replicas: Replica[];
  readonly #say: (line: string) => void;
  readonly #stalled = new Set<number>();
  /** The batches by their digests, and what was last said of each replica. */
  readonly #batches = new Map<string, string>();
  readonly #told = new Map<number, string>();
  #flying: (readonly [from: number, to: number, message: Uint8Array])[] = [];
  #losses: (readonly string[])[] = [];
  #nowMs = 0;
  #isQuiet = false;

  constructor(replicas: number, period: number, say: (line: string) => void) {
    this.#replicas = Array.from(
      { length: replicas },
      (_, at) => new Replica({ id: at + 1, replicas, period }),
    );
    this.#say = say;
    for (const replica of this.#replicas) this.#told.set(replica.id, standing(replica));
  }

  [Symbol.dispose](): void {}

  direct([command, ...words]: readonly string[]): void {
    const id = Number(words[0]);
    if (command === "ask") {
      const chosen = this.#replicas.filter((one) => words.length === 1 || words.includes(`${one.id}`));
      for (const { node } of chosen) node.submit(requestOf(words[0] as string), this.#nowMs);
    } else if (command === "lose") this.#losses.push(words);
    else if (command === "heal") this.#losses = [];
    else if (command === "forge") this.#forge(words);
    else if (command === "stall") this.#stalled.add(id);
    else if (command === "sync") this.#stalled.delete(id);
    else if (command === "restart") this.#replicas[id - 1]?.restart(this.#nowMs);
    else if (command === "time") this.#pass(id);
    else if (command === "settle") this.#settle();
    else if (command === "status")
      for (const one of this.#replicas) this.#say(`${one.id} ${standing(one)}, applied ${one.applied}`);
    else if (command === "quietly") {
      this.#isQuiet = true;
      this.direct(words);
      this.#isQuiet = false;
    } else throw new Error("no such command");
  }

  #forge([from, to, name, view, slot, ...words]: readonly string[]): void {
    const signer = simulatedSigner(Number(from), this.#replicas.length);
    const requests = words.map((word) => (word.endsWith("!") ? requestOf(word).fill(0, 8) : requestOf(word)));
    const batch = concat(requests.map(batchOf));
    const kind = [...NAMES].find(([, known]) => known === name)?.[0] ?? 0;
    const body = kind === PBFT.prePrepare || kind === PBFT.decided ? batch : new Uint8Array(0);
    const message = { kind, signer: signer.id, view: Number(view), sequence: Number(slot), flags: 0, body };
    this.#flying.push([
      -signer.id,
      Number(to),
      encode({ ...message, digest: signer.hash([batch]) }, signer.sign),
    ]);
  }

  #pass(ms: number): void {
    for (const untilMs = this.#nowMs + ms; this.#nowMs < untilMs; this.#settle()) {
      this.#nowMs += TIMES.heartbeatMs;
      for (const replica of this.#replicas) {
        replica.node.tick(this.#nowMs);
        if (replica.fetch(this.#replicas))
          this.#say(`  ${replica.id} takes over the state of slot ${replica.applied}`);
      }
    }
  }

  #settle(): void {
    for (;;) {
      // The second time for what a durable checkpoint has moved.
      for (const replica of [...this.#replicas, ...this.#replicas]) this.#work(replica);
      if (this.#flying.length === 0) return;
      const lines = new Map<string, number[]>();
      for (const [sender, to, message] of this.#flying.splice(0)) {
        const [from, name] = [Math.abs(sender), NAMES.get(message[0] as number) as string];
        const matches = (rule: readonly string[]): boolean =>
          [name, `${from}`, `${to}`].every((part, at) => rule[at] === "*" || rule[at] === part);
        // A forged one has a negative sender, and is never lost.
        if (sender > 0 && this.#losses.some(matches)) continue;
        const { node } = this.#replicas[to - 1] as Replica;
        const { malformed } = node.counts;
        node.step(from, message, this.#nowMs);
        const text = this.#text(message);
        if (text === undefined || this.#isQuiet) continue;
        const line = `${from}>? ${text}${node.counts.malformed > malformed ? ": refused" : ""}`;
        lines.set(line, [...(lines.get(line) ?? []), to]);
      }
      for (const [line, to] of lines) this.#say(line.replace("?", to.join()));
    }
  }

  #work(replica: Replica): void {
    const { id, node } = replica;
    node.flush();
    if (!this.#stalled.has(id)) replica.sync();
    replica.apply((slot, words) => this.#say(`  ${id} applies slot ${slot} [${words.join(" ")}]`));
    node.takeMessages((to, message) => this.#flying.push([id, to, message.slice()]));
    if (this.#told.get(id) !== standing(replica)) this.#say(`  ${id} ${standing(replica)}`);
    this.#told.set(id, standing(replica));
  }

  #text(bytes: Uint8Array): string | undefined {
    const { kind, signer, view, sequence, digest, flags, body } = decode(bytes);
    const name = NAMES.get(kind);
    if (kind === PBFT.prePrepare || kind === PBFT.decided)
      this.#batches.set(digest.join(), wordsOf(body).join(" "));
    const slot = `slot ${sequence} [${this.#batches.get(digest.join()) ?? "unknown"}]`;
    switch (kind) {
      case PBFT.status:
        return (flags & SUSPECTS) === 0 ? undefined : `suspects the primary of view ${view}`;
      case PBFT.request:
        return `request ${wordsOf(batchOf(body))}`;
      case PBFT.checkpoint:
      case PBFT.stable:
        return `${name} of slot ${sequence}`;
      case PBFT.viewChange:
        return [
          `${name} of ${signer} to view ${view}`,
          ...partsOf(body).map((part) => this.#text(part)),
        ].join("; ");
      case PBFT.newView:
        return `${name} ${view}, with the view changes of ${partsOf(body).map((part) => decode(part).signer)}`;
      case PBFT.decided:
      case PBFT.fetch:
      case PBFT.batch:
        return `${name}, ${slot}`;
      default:
        return `${name}, view ${view}, ${slot}`;
    }
  }
}

function standing({ node }: Replica): string {
  const view = node.primary === 0 ? `waits for view ${node.term}` : `is in view ${node.term}`;
  return node.low === 0 ? view : `${view}, low water mark ${node.low}`;
}
