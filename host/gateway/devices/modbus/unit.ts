/** Reads and writes the values of one unit on a line, by its register map. */
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { ModbusAnswer, ModbusRequest } from "../../../io/devices/modbus-driver.ts";
import type { ProxyHost } from "../links/proxy-port.ts";
import { type Batch, divide, fenceFor, planBatches } from "./batches.ts";
import type { DeviceConfig, MapConfig } from "./config.ts";
import { LateAnswers } from "./late-answers.ts";
import type { Asking, ModbusLine } from "./line.ts";
import {
  ACKNOWLEDGE,
  BUSY,
  ILLEGAL_ADDRESS,
  ILLEGAL_VALUE,
  isLasting,
  isUnreachable,
  refusalText,
  unreachable,
} from "./messages.ts";
import type { Register } from "./register-map.ts";
import { Turns } from "./turns.ts";
import { decodeValue, encodeValue, isUnexplainedLimit } from "./values.ts";

export interface UnitBinding extends Omit<DeviceConfig, "map"> {
  readonly mapName: string;
  readonly map: MapConfig;
  readonly registers: readonly Register[];
}

export interface Poll {
  /** The value is undefined where the device says that it has none. */
  readonly values: readonly {
    readonly register: Register;
    readonly isAtLimit?: boolean;
    readonly value: Value | undefined;
  }[];
  /** The time of the last answer. */
  readonly timeMs: number;
  /** One text for each request that the device refused. */
  readonly refusals: readonly string[];
  /** The device cannot give these just now, so their last values still count. */
  readonly postponed: readonly Register[];
}

export interface Written {
  /** The value that the device has afterwards. */
  readonly found: Value | undefined;
  /** The device has said that it has carried the write out. */
  readonly isConfirmed: boolean;
}

type Permit = Omit<Asking, "unitId">;

/** Some devices show a written value only after their next cycle. These are the waits before each read. */
const READ_BACK_MS = [0, 100, 400, 1000] as const;
/** A request that finds the device busy is sent once more after this wait. */
const BUSY_WAIT_MS = 100;
/** A read that has only met passing exceptions for this long counts as refused, until it succeeds. */
const POSTPONED_MS_MAX = 10_000;

export class ModbusUnit {
  readonly #binding: UnitBinding;
  readonly #line: ModbusLine;
  readonly #host: Pick<ProxyHost, "clock" | "meter" | "logger">;
  readonly #late: LateAnswers;
  /** A poll and a write do not interleave, so that a poll never reports a value from before a write. */
  readonly #turns = new Turns();
  /** Since when each batch has met passing exceptions, by the monotonic clock. */
  readonly #postponedMs = new WeakMap<Batch, number>();
  #batches: readonly Batch[];

  constructor(binding: UnitBinding, line: ModbusLine, host: Pick<ProxyHost, "clock" | "meter" | "logger">) {
    this.#binding = binding;
    this.#line = line;
    this.#host = host;
    this.#batches = planBatches(binding.registers, binding.map);
    this.#late = new LateAnswers(host.clock, fenceFor(this.#batches));
  }

  /**
   * Reads all values, and passes them to `take` before any write begins. If the unit stops answering halfway,
   * `take` gets what was read, and the result is the error.
   */
  poll(beforeSending: () => void, take: (poll: Poll, isComplete: boolean) => void): Promise<void> {
    return this.#turns.take(false, async () => {
      const values: Poll["values"][number][] = [];
      const refusals: string[] = [];
      const postponed: Register[] = [];
      let at = 0;
      let timeMs = this.#host.clock.wallMs();
      try {
        while (at < this.#batches.length) {
          const batch = this.#batches[at] as Batch;
          const answer = await this.#ask(batch, { isUrgent: false, beforeSending });
          if ("words" in answer) {
            this.#postponedMs.delete(batch);
            timeMs = this.#host.clock.wallMs();
            for (const register of batch.registers)
              values.push({
                register,
                value: decodeValue(register, wordsOf(register, batch, answer.words)),
                isAtLimit: isUnexplainedLimit(register, wordsOf(register, batch, answer.words)),
              });
          } else if (this.#divide(at, answer.exception)) continue;
          else if (this.#mayPostpone(batch, answer.exception)) postponed.push(...batch.registers);
          else
            refusals.push(
              refusalText("read", batch.registers, answer.exception, this.#binding.map.numbering),
            );
          at += 1;
        }
      } catch (error) {
        if (at === 0 || !isFailure(error) || error.code !== "MODBUS_SILENT") throw error;
        const name = this.#batches[at]?.registers[0]?.name;
        const hint = `It answered other requests, so it may not have ${name} or the registers after it.`;
        throw new TardigradeError(error.code, `${error.message} ${hint}`, { cause: error });
      } finally {
        if (at > 0) take({ values, refusals, postponed, timeMs }, at === this.#batches.length);
      }
    });
  }

  /**
   * Writes a value once, and reads it back. `beforeWriting` can prevent the write by throwing. Rejects with
   * MODBUS_REFUSED if the device has judged the request, with COMMAND_OUTCOME_UNKNOWN if the write may have
   * happened, and with MODBUS_SILENT or MODBUS_CONNECTION if it has not. With `readsFirst`, a value that the
   * device turns out to have is not written.
   */
  write(register: Register, value: Value, beforeWriting: () => void, readsFirst = false): Promise<Written> {
    return this.#turns.take(true, async () => {
      const { table, start, count, entry, name } = register;
      if (readsFirst && decodeValue(register, await this.#read(register, beforeWriting)) === value)
        return { found: value, isConfirmed: true };
      const [before] = entry.bit === undefined ? [] : await this.#read(register, beforeWriting);
      const isMultiple = this.#binding.map.alwaysWriteMultiple === true;
      const request = { table, start, count, words: encodeValue(register, value, before), isMultiple };
      let wasSent = false;
      const onSent = (): void => {
        wasSent = true;
      };
      const answer = await this.#ask(request, { isUrgent: true, beforeSending: beforeWriting }, onSent).catch(
        (error: unknown) => {
          if (!wasSent) throw error;
        },
      );
      if (answer !== undefined && "exception" in answer && answer.exception !== ACKNOWLEDGE)
        throw this.#refusal("write", register, answer.exception);
      const isConfirmed = answer !== undefined && "words" in answer;
      if (entry.writeOnly && answer !== undefined) return { found: value, isConfirmed };
      const what =
        answer === undefined ? "did not confirm the write of" : "could not be read after the write of";
      const unknown = (cause?: unknown): never => {
        const message = `The device ${what} ${name}, so it is not known whether the value was changed.`;
        throw new TardigradeError("COMMAND_OUTCOME_UNKNOWN", message, { cause });
      };
      if (entry.writeOnly) unknown();
      return { found: await this.#readBack(register, value).catch(unknown), isConfirmed };
    });
  }

  async #readBack(register: Register, wanted: Value): Promise<Value | undefined> {
    let found: Value | undefined;
    let failure: unknown;
    for (const waitMs of READ_BACK_MS) {
      if (waitMs > 0) await this.#wait(waitMs);
      try {
        found = decodeValue(register, await this.#read(register, () => {}));
        if (found === wanted) return found;
        failure = undefined;
      } catch (error) {
        // A device may be busy or deaf while it saves the value, so one failure is allowed.
        if (failure !== undefined) throw error;
        failure = error;
      }
    }
    if (failure !== undefined) throw failure;
    return found;
  }

  /** It reads the register's whole batch, because the fence's length differs only from those of batches. */
  async #read(register: Register, beforeSending: () => void): Promise<readonly number[]> {
    const batch = this.#batches.find(({ registers }) => registers.includes(register)) as Batch;
    const answer = await this.#ask(batch, { isUrgent: true, beforeSending });
    if ("exception" in answer) throw this.#refusal("read", register, answer.exception);
    return wordsOf(register, batch, answer.words);
  }

  /** Many devices refuse a whole request for one address that they lack, or for its length. */
  #divide(at: number, exception: number): boolean {
    const batch = this.#batches[at] as Batch;
    const halves = exception === ILLEGAL_ADDRESS || exception === ILLEGAL_VALUE ? divide(batch) : undefined;
    if (halves === undefined) return false;
    this.#batches = this.#batches.toSpliced(at, 1, ...halves);
    this.#late.useFence(fenceFor(this.#batches));
    const { table, start, count } = batch;
    const fields = { device: this.#binding.device, table, start, count, exception };
    this.#host.logger.info("A Modbus device refused a long read, so it is read in two parts.", fields);
    return true;
  }

  #mayPostpone(batch: Batch, exception: number): boolean {
    if (isLasting(exception)) return false;
    const nowMs = this.#host.clock.monotonicMs();
    const sinceMs = this.#postponedMs.get(batch) ?? nowMs;
    this.#postponedMs.set(batch, sinceMs);
    return nowMs - sinceMs < POSTPONED_MS_MAX;
  }

  async #ask(request: ModbusRequest, permit: Permit, onRequestSent?: () => void): Promise<ModbusAnswer> {
    const answer = await this.#askOnce(request, permit, onRequestSent);
    if ("words" in answer || answer.exception !== BUSY) return answer;
    await this.#wait(BUSY_WAIT_MS);
    return this.#askOnce(request, permit, onRequestSent);
  }

  #wait(ms: number): Promise<void> {
    return new Promise((resolve) => this.#host.clock.alarm(ms, resolve));
  }

  async #askOnce(request: ModbusRequest, permit: Permit, onRequestSent?: () => void): Promise<ModbusAnswer> {
    const { device, unitId } = this.#binding;
    const count = (outcome: string): void =>
      this.#host.meter.count("tardigrade_modbus_requests_total", { device, outcome });
    const answer = await this.#late.ask(request, async (sent, onSent) => {
      const beforeSending = (): void => {
        permit.beforeSending();
        onSent();
        if (sent === request) onRequestSent?.();
      };
      const got = await this.#line.ask(sent, { ...permit, unitId, beforeSending }).catch((error: unknown) => {
        if (isFailure(error)) count(error.code === "MODBUS_SILENT" ? "timeout" : "disconnected");
        throw error;
      });
      count("words" in got ? "ok" : "exception");
      return got;
    });
    if ("exception" in answer && isUnreachable(answer.exception))
      throw unreachable(unitId, this.#line.settings, answer.exception);
    return answer;
  }

  #refusal(action: "read" | "write", register: Register, exception: number): TardigradeError {
    const message = refusalText(action, [register], exception, this.#binding.map.numbering);
    return new TardigradeError(isLasting(exception) ? "MODBUS_REFUSED" : "MODBUS_SILENT", message);
  }
}

/** Returns whether an error says that the unit could not be reached. */
export function isFailure(error: unknown): error is TardigradeError {
  return isTardigradeError(error) && (error.code === "MODBUS_SILENT" || error.code === "MODBUS_CONNECTION");
}

function wordsOf({ span }: Register, batch: Batch, words: readonly number[]): readonly number[] {
  return words.slice(span.start - batch.start, span.start - batch.start + span.count);
}
