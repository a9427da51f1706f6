/** Decides which parts of the system and of the port a component contains. An app pays only for its own. */
import {
  type FeatureName,
  updatesFirmware,
  usedFeatures,
  type WifiBoard,
} from "../../definitions/targets.ts";
import type { BuiltApp } from "../build.ts";
import {
  WITHOUT_KEY_RECORD,
  WITHOUT_MQTT,
  WITHOUT_POWER_DOWN,
  WITHOUT_SECOND_UART,
  WITHOUT_TOPICS,
  WITHOUT_UPDATES,
} from "../slot/module.ts";
import { WITHOUT_SERIAL } from "./mqtt-sources.ts";

export interface AppComponentOptions {
  /** Connects by MQTT over a stream, in place of a serial link. */
  readonly usesMqtt?: boolean;
  /** With a public key, the board takes the updates that it signs. */
  readonly key?: string | undefined;
  /** Makes the board enrol, with a one-time code or without. */
  readonly enrol?: string | true | undefined;
  /** The app is checked against this board, and the port brings all that the board has. */
  readonly board?: WifiBoard | undefined;
  /** The firmware replaces a board's updates, even if the board began with the same app. */
  readonly isForCable?: boolean | undefined;
  /** It is false if the app is the empty one that stands in for none. */
  readonly hasApp?: boolean;
}

export interface Parts {
  readonly isBase: boolean;
  readonly hasApp: boolean;
  readonly usesMqtt: boolean;
  readonly takesUpdates: boolean;
  readonly hasAppSlots: boolean;
  readonly updatesFirmware: boolean;
  /** The program's own port decides whether rollouts can replace its firmware. */
  readonly mayUpdateProgram: boolean;
  readonly hasRecord: boolean;
  readonly usesPower: boolean;
  /** With app slots, both are true for everything, because a later app may use what this one does not. */
  mayImport(name: string): boolean;
  mayUse(feature: FeatureName): boolean;
}

/**
 * A component without an app is a base, which gets its app and its key later. Every component has the
 * backlog, because only the running program shows whether its port gives flash for data.
 */
export function partsOf(
  app: BuiltApp | undefined,
  { usesMqtt = false, key, enrol, board, hasApp = true }: AppComponentOptions,
): Parts {
  const takesUpdates = key !== undefined || app === undefined;
  const hasAppSlots = hasApp && takesUpdates && (board === undefined || board.processor !== undefined);
  const module = app && new WebAssembly.Module(app.wasm);
  const imports = new Set(module && WebAssembly.Module.imports(module).map(({ name }) => name));
  const used = module ? usedFeatures(module) : [];
  const mayUse = (feature: FeatureName): boolean => hasAppSlots || used.includes(feature);
  return {
    isBase: app === undefined,
    hasApp,
    usesMqtt,
    takesUpdates,
    hasAppSlots,
    updatesFirmware: takesUpdates && updatesFirmware(board),
    mayUpdateProgram: takesUpdates && board === undefined,
    hasRecord: takesUpdates || enrol !== undefined,
    usesPower: (hasApp && takesUpdates) || imports.has("sleep"),
    mayImport: (name) => hasAppSlots || imports.has(name),
    mayUse,
  };
}

/** Code that is not optimized still calls these, although it never reaches the calls. */
const SLOT_IMPORTS = [
  "hal_slot_read",
  "hal_slot_erase",
  "hal_slot_program",
  "hal_restart",
  "hal_holds_restart",
  "hal_healthy_from_ms",
];
const RECORD_IMPORTS = ["hal_record_read", "hal_record_write"];

/** Returns the imports that become a constant 0, so that the compiler drops what depends on them. */
export function absentImports(parts: Parts): readonly string[] {
  const hasEdges = parts.mayImport("edge_watch") || parts.mayImport("uart_open");
  return [
    ...(parts.takesUpdates ? [] : [...WITHOUT_UPDATES, ...SLOT_IMPORTS]),
    ...(parts.hasRecord ? [] : [...WITHOUT_KEY_RECORD, ...RECORD_IMPORTS]),
    ...(parts.usesPower
      ? []
      : [...WITHOUT_POWER_DOWN, "hal_may_sleep", "hal_power_ms", "hal_waking_pins", "hal_sleep"]),
    ...(parts.usesMqtt ? WITHOUT_SERIAL : WITHOUT_MQTT),
    ...(parts.mayUse("topics") ? [] : WITHOUT_TOPICS),
    ...(hasEdges ? [] : ["hal_edge_take"]),
    ...(parts.hasApp ? [] : ["hal_has_app"]),
    ...WITHOUT_SECOND_UART,
  ];
}
