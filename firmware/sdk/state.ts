/**
 * A state is an entry of the shadow that describes itself, such as a door contact or a set point. It is
 * read-only unless the app calls `settable()`. Describe it where you declare it:
 * `stateNumber("setPoint", -20).range(-30, -10, 0.5).unit("Cel").settable()`.
 */
import { Item } from "../../assembly/codec/descriptions.generated";
import { TEXT_VALUE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { noteInitial } from "./kept-states";
import { declareEntry, TYPE_BOOL, TYPE_NUMBER, TYPE_TEXT } from "./shadow";
import { DescribedState } from "./state-description";
import * as tardi from "./tardi";
import { Text } from "./text-buffer";

/** As in firmware/system/shadow.ts. */
const FINAL: u32 = 0x100;

export class StateBool {
  private readonly state: DescribedState;
  constructor(slot: i32) {
    this.state = new DescribedState(slot);
  }
  get value(): bool {
    return tardi.shadow_value(<u32>this.state.slot) != 0;
  }
  /** The value that the state has when a timed value ends, or else `value`. Save this one in flash. */
  get finalValue(): bool {
    return finalValueOf(this.state.slot) != 0;
  }
  report(value: bool): i32 {
    this.state.number = value ? 1 : 0;
    return tardi.shadow_report(<u32>this.state.slot, value ? 1 : 0);
  }
  /** Says what true means, with a device class of Home Assistant such as "door" or "moisture". */
  deviceClass(name: string): StateBool {
    this.state.addString(Item.CLASS, name);
    return this;
  }
  /** Sets the name that people see. */
  label(text: string): StateBool {
    this.state.addString(Item.LABEL, text);
    return this;
  }
  /** Lets users set the state. */
  settable(): StateBool {
    this.state.allowSetting();
    return this;
  }
}

export class StateNumber {
  private readonly state: DescribedState;
  constructor(slot: i32) {
    this.state = new DescribedState(slot);
  }
  get value(): f64 {
    return tardi.shadow_value(<u32>this.state.slot);
  }
  /** The value that the state has when a timed value ends, or else `value`. Save this one in flash. */
  get finalValue(): f64 {
    return finalValueOf(this.state.slot);
  }
  report(value: f64): i32 {
    this.state.number = value;
    return tardi.shadow_report(<u32>this.state.slot, value);
  }
  /** Limits what users can set, to seven significant digits. `step` is only a hint for controls. */
  range(low: f64, high: f64, step: f64 = 0): StateNumber {
    this.state.addRange(<f32>low, <f32>high, <f32>step);
    return this;
  }
  /** Sets the unit in UCUM style, such as "Cel". */
  unit(code: string): StateNumber {
    this.state.addString(Item.UNIT, code);
    return this;
  }
  /** Names a device class of Home Assistant, such as "temperature". */
  deviceClass(name: string): StateNumber {
    this.state.addString(Item.CLASS, name);
    return this;
  }
  /** Sets the name that people see. */
  label(text: string): StateNumber {
    this.state.addString(Item.LABEL, text);
    return this;
  }
  /** Lets users set the state. */
  settable(): StateNumber {
    this.state.allowSetting();
    return this;
  }
}

export class StateText {
  private readonly state: DescribedState;
  private readonly accepted: Text = new Text(TEXT_VALUE_BYTES_MAX);
  private readonly copy: Text = new Text(TEXT_VALUE_BYTES_MAX);
  constructor(slot: i32) {
    this.state = new DescribedState(slot);
    this.state.keepTextIn(this.accepted);
  }
  /** The current value. It is copied into the same buffer at each use. */
  get value(): Text {
    this.state.readText(this.copy);
    return this.copy;
  }
  /** Reports a value. Returns 0, or -ARGUMENT if it is longer than 48 bytes or is not UTF-8. */
  report(value: Text): i32 {
    const status = tardi.shadow_report_text(
      <u32>this.state.slot,
      changetype<usize>(value.bytes),
      value.length,
    );
    this.state.readText(this.accepted);
    return status;
  }
  /** Limits what users can set to a list such as "cool, defrost, off", which must have the initial value. */
  choices(list: string): StateText {
    this.state.addChoices(list, this.accepted);
    return this;
  }
  /** Sets the name that people see. */
  label(text: string): StateText {
    this.state.addString(Item.LABEL, text);
    return this;
  }
  /** Lets users set the state. */
  settable(): StateText {
    this.state.allowSetting();
    return this;
  }
}

/**
 * Declares a read-only state that is true or false. Call this in setup() only. States count towards an app's
 * settings.
 */
export function stateBool(key: string, initial: bool): StateBool {
  const slot = declareEntry(key, TYPE_BOOL, 0);
  noteInitial(slot, initial ? 1 : 0);
  const state = new StateBool(slot);
  state.report(initial);
  return state;
}
/** Declares a state that is a number, in the same way as `stateBool()`. */
export function stateNumber(key: string, initial: f64): StateNumber {
  const slot = declareEntry(key, TYPE_NUMBER, 0);
  noteInitial(slot, initial);
  const state = new StateNumber(slot);
  state.report(initial);
  return state;
}
/** Declares a state that is a string of up to 48 bytes, in the same way as `stateBool()`. */
export function stateText(key: string, initial: string): StateText {
  const state = new StateText(declareEntry(key, TYPE_TEXT, 0));
  state.report(state.value.text(initial));
  return state;
}

/** Returns the number in a slot, now or at the end of its timer. A switch tells more than true and false with it. */
export function readLevel(slot: i32, isFinal: bool): f64 {
  return isFinal ? finalValueOf(slot) : tardi.shadow_value(<u32>slot);
}

function finalValueOf(slot: i32): f64 {
  return tardi.shadow_value(<u32>slot | FINAL);
}
