/** The machine of assembly/gossip, with texts and objects for its bytes (assembly/gossip/wire.ts). */

const STATES = ["alive", "suspect", "dead", "left", "fact"] as const;
const EFFECTS = [undefined, "send", "changed", "namesake", "in-step", "full"] as const;
export const FLAGS = {
  localHealth: 1,
  dynamicSuspicion: 2,
  buddy: 4,
  push: 8,
  pull: 16,
  onlooker: 32,
} as const;
/** Of a key, a value, a name and an address. */
export const TEXT_BYTES_MAX = 128;
const PACKET_BYTES_MAX = 1200;
const RECORD_HEAD_BYTES = 15;
const utf8 = new TextEncoder();
const text = new TextDecoder("utf-8", { ignoreBOM: true });

/** A member's key is its name, its value its address, its version its incarnation. */
export interface GossipRecord {
  readonly state: (typeof STATES)[number];
  readonly key: string;
  readonly value: string;
  readonly version: number;
}

export type GossipEffect =
  | { readonly kind: "send"; readonly to: string; readonly packet: Uint8Array }
  | { readonly kind: "changed" | "namesake"; readonly record: GossipRecord }
  | { readonly kind: "in-step" | "full" };

export interface MachineOptions {
  readonly name: string;
  readonly address: string;
  readonly recordsMax: number;
  readonly flags: number;
  readonly periodMs: number;
  readonly forgetMs: number;
  readonly seed: number;
}

/** An instance; what its machines took is given back with it, not before. */
export interface GossipModule {
  readonly memory: WebAssembly.Memory;
  input(): number;
  effects(): number;
  create(capacity: number, flags: number, periodMs: number, forgetMs: number, seed: number): number;
  tick(machine: number, nowMs: number): number;
  receive(machine: number, nowMs: number, bytes: number): number;
  tell(machine: number, nowMs: number): number;
  greet(machine: number): number;
  leave(machine: number): number;
  find(machine: number): number;
  recordAt(machine: number, index: number): number;
  strain(machine: number): number;
}

export function openGossipModule(compiled: WebAssembly.Module): GossipModule {
  return new WebAssembly.Instance(compiled).exports as unknown as GossipModule;
}

/** Times count from its making. Texts are within TEXT_BYTES_MAX. */
export class GossipMachine {
  readonly #wasm: GossipModule;
  readonly #handle: number;
  #view = new Uint8Array(0) as Uint8Array;

  constructor(wasm: GossipModule, options: MachineOptions) {
    const { name, address, recordsMax, flags, periodMs, forgetMs, seed } = options;
    this.#wasm = wasm;
    this.#put({ state: "alive", key: name, value: address, version: 0 });
    this.#handle = wasm.create(recordsMax, flags, periodMs, forgetMs, seed);
  }

  get strain(): number {
    return this.#wasm.strain(this.#handle);
  }

  tick(nowMs: number): GossipEffect[] {
    return this.#effects(this.#wasm.tick(this.#handle, nowMs));
  }

  /** What is no packet has no effect. */
  receive(nowMs: number, packet: Uint8Array): GossipEffect[] {
    if (packet.length > PACKET_BYTES_MAX) return [];
    this.#memory.set(packet, this.#wasm.input());
    return this.#effects(this.#wasm.receive(this.#handle, nowMs, packet.length));
  }

  tell(nowMs: number, fact: Omit<GossipRecord, "state">): GossipEffect[] {
    this.#put({ state: "fact", ...fact });
    return this.#effects(this.#wasm.tell(this.#handle, nowMs));
  }

  greet(address: string): GossipEffect[] {
    this.#put({ state: "alive", key: "", value: address, version: 0 });
    return this.#effects(this.#wasm.greet(this.#handle));
  }

  leave(): GossipEffect[] {
    return this.#effects(this.#wasm.leave(this.#handle));
  }

  fact(key: string): GossipRecord | undefined {
    this.#put({ state: "fact", key, value: "", version: 0 });
    return this.#wasm.find(this.#handle) > 0 ? this.#answer() : undefined;
  }

  records(): GossipRecord[] {
    const all: GossipRecord[] = [];
    for (let index = 0; ; index += 1) {
      const bytes = this.#wasm.recordAt(this.#handle, index);
      if (bytes < 0) return all;
      if (bytes > 0) all.push(this.#answer());
    }
  }

  /** A view is empty once the memory has grown. */
  get #memory(): Uint8Array {
    if (this.#view.length === 0) this.#view = new Uint8Array(this.#wasm.memory.buffer);
    return this.#view;
  }

  #answer(): GossipRecord {
    return recordAt(this.#memory, this.#wasm.effects() + 4);
  }

  #put({ state, key, value, version }: GossipRecord): void {
    const [memory, at] = [this.#memory, this.#wasm.input()];
    const [keyBytes, valueBytes] = [utf8.encode(key), utf8.encode(value)];
    memory.fill(0, at, at + RECORD_HEAD_BYTES);
    memory.set([STATES.indexOf(state), keyBytes.length, valueBytes.length], at);
    new DataView(memory.buffer).setBigUint64(at + 3, BigInt(version), true);
    memory.set(keyBytes, at + RECORD_HEAD_BYTES);
    memory.set(valueBytes, at + RECORD_HEAD_BYTES + keyBytes.length);
  }

  #effects(bytes: number): GossipEffect[] {
    const effects: GossipEffect[] = [];
    if (bytes === 0) return effects;
    const memory = this.#memory;
    for (let at = this.#wasm.effects(), end = at + bytes; at < end;) {
      const kind = EFFECTS[memory[at] as number];
      const body = at + 4 + (memory[at + 1] as number);
      const next = body + (memory[at + 2] as number) + 256 * (memory[at + 3] as number);
      if (kind === "send")
        effects.push({
          kind,
          to: text.decode(memory.subarray(at + 4, body)),
          packet: memory.slice(body, next),
        });
      else if (kind === "changed" || kind === "namesake")
        effects.push({ kind, record: recordAt(memory, body) });
      else if (kind !== undefined) effects.push({ kind });
      at = next;
    }
    return effects;
  }
}

export function recordAt(bytes: Uint8Array, at: number): GossipRecord {
  const value = at + RECORD_HEAD_BYTES + (bytes[at + 1] as number);
  let version = 0;
  for (let index = at + 10; index >= at + 3; index -= 1) version = version * 256 + (bytes[index] as number);
  return {
    state: STATES[bytes[at] as number] as GossipRecord["state"],
    key: text.decode(bytes.subarray(at + RECORD_HEAD_BYTES, value)),
    value: text.decode(bytes.subarray(value, value + (bytes[at + 2] as number))),
    version,
  };
}
