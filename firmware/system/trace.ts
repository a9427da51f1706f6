/**
 * The device's part of a trace: of a sampled batch, how long its first callback ran and how long it stayed
 * open. No id travels: protocols/trace.ts makes it of boot and sequence number, and so does this file.
 */
import { TelemetryKey, WelcomeKey } from "../../assembly/codec/keys.generated";
import { RATIO_BYTES, samplerRatio, samplerShareInit } from "../../assembly/trace/sampler";
import { buildUint } from "./build";
import { reserve } from "./memory";
import { parseUint } from "./parse";

const sampler: usize = reserve(RATIO_BYTES);
samplerShareInit(sampler, 0);
let seed: u32 = 0;

/** Takes the sampling from the parsed welcome; a gateway that traces nothing says none. */
export function traceWelcome(): void {
  seed = <u32>parseUint(WelcomeKey.traceSeed);
  samplerShareInit(sampler, <u32>parseUint(WelcomeKey.traceShare));
}

export function traceIsSampled(boot: u32, sequence: u32): bool {
  const low = mix(sequence ^ mix(boot ^ seed));
  return samplerRatio(sampler, mix(low + seed), low) == 1;
}

/** Adds both times to the telemetry that is being built. */
export function traceSpans(callbackUs: u32, batchUs: u64): void {
  buildUint(TelemetryKey.callbackUs, callbackUs);
  buildUint(TelemetryKey.batchUs, batchUs);
}

/** MurmurHash3's finalizer. */
function mix(value: u32): u32 {
  let mixed = (value ^ (value >> 16)) * 0x85ebca6b;
  mixed = (mixed ^ (mixed >> 13)) * 0xc2b2ae35;
  return mixed ^ (mixed >> 16);
}
