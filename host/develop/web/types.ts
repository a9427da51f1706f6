/** What the page of `tardi dev --web` reads and sends. */
import type { Value } from "../../../protocols/messages.generated.ts";
import type { StateDescription } from "../../../protocols/state-descriptions.ts";

export interface ControlView {
  readonly name: string;
  readonly value: number;
  readonly low: number;
  readonly high: number;
  readonly step: number;
  readonly unit: string;
  readonly isSwitch: boolean;
}

export interface PartView {
  readonly name: string;
  readonly title: string;
  /** The board's pins, by the names of the part's leads. */
  readonly pins: Readonly<Record<string, number>>;
  readonly controls: readonly ControlView[];
  /** What the part shows, in words. */
  readonly lines: readonly string[];
  /** The rows of a display, with a 1 for each lit pixel. */
  readonly pixels?: readonly string[];
  /** The colours of its lights, as 0xRRGGBB. */
  readonly lights?: readonly number[];
}

/** An input of the app that no part drives. */
export interface InputView {
  /** The name of its pin, such as "GP15", or of its channel, such as "ADC0". */
  readonly name: string;
  /** A digital input has 0 or 1, and an analog one a percentage of its full scale. */
  readonly value: number;
  /** Only an analog input has this. */
  readonly volts?: number;
}

export interface PinView {
  readonly pin: number;
  /** "low", "high", or the frequency and duty of PWM. */
  readonly state: string;
  /** A character for each slice of the last TRACE_SECONDS: 0, 1, x for both, and a space for unknown. */
  readonly trace: string;
}

export const TRACE_SECONDS = 10;
/** How long a click holds a button or an input. */
export const CLICK_MS = 150;

export interface BoardView {
  readonly title: string;
  /** What the names of its pins begin with, such as "GP". */
  readonly pinPrefix: string;
  readonly isPowered: boolean;
  readonly isLinked: boolean;
  readonly parts: readonly PartView[];
  readonly inputs: readonly InputView[];
  readonly pins: readonly PinView[];
}

export interface SettingView extends StateDescription {
  readonly value: Value;
}

export interface AppView {
  /** Why the app is stopped. It is absent while the app runs. */
  readonly stopped?: string | undefined;
  /** The app's last runtime error on this board. */
  readonly trap?: string | undefined;
  /** The last other warning or error in the board's log. */
  readonly problem?: string | undefined;
  readonly settings: readonly SettingView[];
  /** `usage` lists the arguments that the command declares. */
  readonly commands: readonly { readonly name: string; readonly usage: string }[];
}

export interface MemberView {
  readonly number: number;
  /** The role that the board has last reported, such as "duty". */
  readonly role: string | undefined;
  /** Whether its wire to the other boards is intact. */
  readonly isOnLine: boolean;
  readonly board: BoardView;
  readonly app: AppView | undefined;
}

export interface GroupView {
  readonly name: string;
  readonly members: readonly MemberView[];
}

export interface DevState {
  readonly path: string;
  readonly board: BoardView | undefined;
  readonly app: AppView | undefined;
  /** An app with a group has this in place of `board` and `app`. */
  readonly group?: GroupView;
  /** Why the last build failed, or empty. */
  readonly error: string;
  /** The warnings of the build that runs. */
  readonly warnings: readonly string[];
  readonly log: readonly string[];
  /** The answer to a command has its result. */
  readonly result?: string;
}

/** `board` is the number of a group's board. The default is 1. */
export type Action = { readonly board?: number } & (
  | BoardAction
  | { readonly kind: "wire"; readonly isOn: boolean }
  | { readonly kind: "desire"; readonly key: string; readonly value: Value }
  | { readonly kind: "command"; readonly line: string }
);

export type InputAction =
  | { readonly kind: "drive"; readonly input: string; readonly value: number }
  | { readonly kind: "pulse"; readonly input: string };

export type BoardAction =
  | InputAction
  | { readonly kind: "power" | "link"; readonly isOn: boolean }
  | { readonly kind: "set"; readonly part: string; readonly control: string; readonly value: number }
  | { readonly kind: "click"; readonly part: string; readonly control: string };
