/** What the virtual board calls in system.wasm and in an app (protocols/wit/firmware.wit). */

export interface SystemExports {
  readonly memory: WebAssembly.Memory;
  start(): void;
  boot(): void;
  poll(): bigint;
  link_up(): void;
  link_down(): void;
  link_receive(length: number): void;
  /** Tests connect the bases of boards in the field. Those of 0.2.0 and before lack these three. */
  link_failed?(code: number): void;
  broker_state?(isUp: number): void;
  broker_receive?(topicLength: number, payloadLength: number): void;
  /** Some later ones lack one or both of these. */
  clock_ms?(): number;
  clock_set?(ms: number): number;
  link_connecting?(): void;
  receive_buffer(): number;
  receive_capacity(): number;
  send_batch(): number;
  host_deliver?(): number;
  exact_us(): bigint;
  pin_read(pin: number): number;
  retained_base(): number;
  retained_bytes(): number;
  figure(which: number): number;
}

export interface AppExports {
  readonly memory: WebAssembly.Memory;
  readonly heap_end?: { readonly value: number };
  /** An app in TypeScript has these (firmware/typescript-runtime/failure.ts and usage.ts). */
  readonly failure_at?: { readonly value: number };
  readonly failure_bytes?: { readonly value: number };
  readonly heap_peak?: { readonly value: number };
  /** An app that has a heap has these (firmware/typescript-runtime/heap.ts). */
  readonly heap_start?: { readonly value: number };
  readonly heap_limit?: { readonly value: number };
  heap_collect?(): number;
  start?(): void;
  setup(): void;
  on_timer(id: number): undefined;
  on_command(ptr: number, length: number): number;
  on_shadow(ptr: number, length: number): undefined;
}
