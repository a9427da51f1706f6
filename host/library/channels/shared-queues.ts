/**
 * Channels between threads as Go's runtime has them (runtime/chan.go): a buffer, and queues of those who wait
 * to send and to receive. Where Go takes locks, each method here runs as one transaction, so a thread that is
 * killed leaves nothing half done. Addresses are numbers of cells; 0 is none.
 *
 *   0 first free node    1 nodes ever used
 *   channel  senders (next, previous), receivers (next, previous), closed, head, count, values
 *   node     next, previous, first node of its select, sibling, index of its case, thread, chosen node, value
 *
 * A select that waits has a node in a queue for each case. Whoever completes one takes all of them out, and
 * notes in the first which it was: negative if its channel was closed.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Cells } from "../stm/engine.ts";
import { type Packed, readPacked, roomFor, writePacked } from "../stm/packed.ts";

const [FREE, USED, CHANNELS] = [0, 1, 2];
const [SENDERS, RECEIVERS, CLOSED, HEAD, COUNT, VALUES] = [0, 2, 4, 5, 6, 7];
const [NEXT, PREVIOUS, FIRST, SIBLING, INDEX, THREAD, CHOSEN, VALUE] = [0, 1, 2, 3, 4, 5, 6, 7];
/** Sends of the largest values that one waiting select has room for. */
const SENDS_MAX = 16;

export interface Place {
  readonly name: string;
  readonly at: number;
  readonly capacity: number;
  readonly bytesMax: number;
  readonly valueCells: number;
}

export interface Layout {
  readonly places: readonly Place[];
  readonly nodesAt: number;
  readonly nodeCells: number;
  readonly waitersMax: number;
}

/** A case of a select; without a value it receives. */
export interface Offer {
  readonly index: number;
  readonly place: Place;
  readonly value: Packed | undefined;
}

/** The case that went ahead, and what was passed; nothing if its channel is closed. */
export interface Match {
  readonly index: number;
  readonly value: Packed | undefined;
}

export function layOut(
  channels: readonly Pick<Place, "name" | "capacity" | "bytesMax">[],
  waitersMax: number,
): { readonly layout: Layout; readonly cells: number; readonly writesMax: number } {
  let end = CHANNELS;
  const places = channels.map((channel): Place => {
    const place = { ...channel, at: end, valueCells: roomFor(channel.bytesMax) };
    end += VALUES + place.capacity * place.valueCells;
    return place;
  });
  const nodeCells = VALUE + Math.max(...places.map(({ valueCells }) => valueCells));
  return {
    layout: { places, nodesAt: end, nodeCells, waitersMax },
    cells: end + waitersMax * nodeCells,
    writesMax: CHANNELS + places.length * VALUES + waitersMax * VALUE + SENDS_MAX * nodeCells,
  };
}

export class SharedQueues {
  readonly #cells: Cells;
  readonly #layout: Layout;

  constructor(cells: Cells, layout: Layout) {
    this.#cells = cells;
    this.#layout = layout;
  }

  initialize(): void {
    for (const { at } of this.#layout.places)
      for (const queue of [at + SENDERS, at + RECEIVERS]) this.#link(queue, queue);
  }

  count({ at }: Place): number {
    return this.#cells.read(at + COUNT);
  }

  /** Carries out the first offer that can go ahead. */
  poll(offers: readonly Offer[]): Match | undefined {
    for (const { index, place, value } of offers) {
      const isClosed = this.#cells.read(place.at + CLOSED) !== 0;
      if (value === undefined) {
        const received = this.#receive(place);
        if (received !== undefined || isClosed) return { index, value: received };
      } else if (isClosed) return { index, value: undefined };
      else if (this.#send(place, value)) return { index, value };
    }
    return undefined;
  }

  /** The same, or else queues them all and gives the number of that wait. `thread` is from 1. */
  enter(offers: readonly Offer[], thread: number): Match | number {
    const match = this.poll(offers);
    if (match !== undefined) return match;
    const cells = this.#cells;
    const nodes = offers.map(() => this.#allocate());
    const first = nodes[0] as number;
    offers.forEach(({ index, place, value }, position) => {
      const node = nodes[position] as number;
      const queue = place.at + (value === undefined ? RECEIVERS : SENDERS);
      this.#link(cells.read(queue + PREVIOUS), node);
      this.#link(node, queue);
      cells.write(node + FIRST, first);
      cells.write(node + SIBLING, nodes[position + 1] ?? 0);
      cells.write(node + INDEX, index);
      if (value !== undefined) writePacked(cells, node + VALUE, value);
    });
    cells.write(first + THREAD, thread);
    cells.write(first + CHOSEN, 0);
    return first;
  }

  isMatched(wait: number): boolean {
    return this.#cells.read(wait + CHOSEN) !== 0;
  }

  /** Ends a wait: with its match, or so that it never gets one. */
  leave(wait: number): Match | undefined {
    const cells = this.#cells;
    const chosen = cells.read(wait + CHOSEN);
    if (chosen === 0) this.#dequeue(wait);
    cells.write(wait + THREAD, 0);
    for (let node = wait; node !== 0; node = cells.read(node + SIBLING)) {
      cells.write(node + NEXT, cells.read(FREE));
      cells.write(FREE, node);
    }
    if (chosen === 0) return undefined;
    const value = chosen < 0 ? undefined : readPacked(cells, chosen + VALUE);
    return { index: cells.read(Math.abs(chosen) + INDEX), value };
  }

  /** False when it was closed before. */
  close({ at }: Place): boolean {
    if (this.#cells.read(at + CLOSED) !== 0) return false;
    this.#cells.write(at + CLOSED, 1);
    for (const queue of [at + RECEIVERS, at + SENDERS])
      for (let node = this.#oldest(queue); node !== 0; node = this.#oldest(queue)) this.#choose(node, -node);
    return true;
  }

  /** Ends the waits of a thread that is gone. */
  abandon(thread: number): void {
    const { nodesAt, nodeCells } = this.#layout;
    const end = nodesAt + this.#cells.read(USED) * nodeCells;
    for (let node = nodesAt; node < end; node += nodeCells)
      if (this.#cells.read(node + THREAD) === thread) this.leave(node);
  }

  #send(place: Place, value: Packed): boolean {
    const receiver = this.#oldest(place.at + RECEIVERS);
    if (receiver !== 0) {
      writePacked(this.#cells, receiver + VALUE, value);
      this.#choose(receiver, receiver);
      return true;
    }
    if (this.count(place) === place.capacity) return false;
    this.#append(place, value);
    return true;
  }

  #receive(place: Place): Packed | undefined {
    const cells = this.#cells;
    const { at, capacity, valueCells } = place;
    const sender = this.#oldest(at + SENDERS);
    const offered = sender === 0 ? undefined : readPacked(cells, sender + VALUE);
    if (sender !== 0) this.#choose(sender, sender);
    const count = this.count(place);
    if (count === 0) return offered;
    const head = cells.read(at + HEAD);
    const value = readPacked(cells, at + VALUES + head * valueCells);
    cells.write(at + HEAD, (head + 1) % capacity);
    cells.write(at + COUNT, count - 1);
    if (offered !== undefined) this.#append(place, offered);
    return value;
  }

  #append(place: Place, value: Packed): void {
    const { at, capacity, valueCells } = place;
    const count = this.count(place);
    const tail = (this.#cells.read(at + HEAD) + count) % capacity;
    writePacked(this.#cells, at + VALUES + tail * valueCells, value);
    this.#cells.write(at + COUNT, count + 1);
  }

  #choose(node: number, chosen: number): void {
    const first = this.#cells.read(node + FIRST);
    this.#dequeue(first);
    this.#cells.write(first + CHOSEN, chosen);
  }

  #dequeue(first: number): void {
    for (let node = first; node !== 0; node = this.#cells.read(node + SIBLING))
      this.#link(this.#cells.read(node + PREVIOUS), this.#cells.read(node + NEXT));
  }

  #oldest(queue: number): number {
    const node = this.#cells.read(queue + NEXT);
    return node === queue ? 0 : node;
  }

  #link(before: number, after: number): void {
    this.#cells.write(before + NEXT, after);
    this.#cells.write(after + PREVIOUS, before);
  }

  #allocate(): number {
    const cells = this.#cells;
    const free = cells.read(FREE);
    if (free !== 0) {
      cells.write(FREE, cells.read(free + NEXT));
      return free;
    }
    const { nodesAt, nodeCells, waitersMax } = this.#layout;
    const used = cells.read(USED);
    if (used === waitersMax)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${waitersMax} sends and receives are waiting on these channels, which is the limit; await them, or raise waitersMax.`,
      );
    cells.write(USED, used + 1);
    return nodesAt + used * nodeCells;
  }
}
