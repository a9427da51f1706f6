/**
 * Commands: asked once, sent with one id until the device answers or the time is up. The id is what makes
 * repeating safe: a device answers an id it has seen from memory. Ids start above the highest in the log and
 * above the seconds of the wall clock, so that no gateway's life uses one again even if the log was lost; or
 * anywhere, where several gateways share a site: a device remembers eight.
 *
 * A device begins a command only while somebody waits for it: each copy says which boot may begin it, and up
 * to which uptime (device-uptime.ts). What was on its way to one boot is sent to no other, since it may be
 * what ended that boot: a pump that pulls the supply down would start again and again.
 *
 *   asked ──► device away: waits ──► sent to boot 7, repeated ──► answered
 *                                         │        └── time is up: COMMAND_TIMEOUT
 *                                         └── boot 8 says hello: COMMAND_OUTCOME_UNKNOWN
 *
 * A command that has reported progress is a job. Its caller's timeout ends only the caller's wait.
 */
import { errorCodeOf, type TardigradeError } from "../../../../protocols/error.ts";
import type {
  Command,
  CommandProgress,
  CommandResult,
  Message,
} from "../../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode } from "../../../../protocols/table.ts";
import type { Clock, Dispose, Meter } from "../../../io/seams.ts";
import type { CommandRequest, CommandView } from "../../../model/service/commands.ts";
import type { DeclaredArgument } from "../../../model/service/devices.ts";
import type { ErrorMonitor } from "../../data/errors/error-monitor.ts";
import type { DeviceUptime } from "../../data/ingest/device-uptime.ts";
import type { LogAppender } from "../../data/ingest/log-appender.ts";
import type { KeptCommand, SentTo } from "../../data/state/kept-commands.ts";
import { checkedArguments } from "./command-arguments.ts";
import { CommandKeys } from "./command-keys.ts";
import { answered, argsText, endedView, problem, rejection, timeoutText } from "./command-outcome.ts";
import { TIMEOUT_MS, TIMEOUT_MS_MAX } from "./timeouts.ts";

export const OUTSTANDING_MAX = 8;
export const RESEND_MS = 2000;
const U32 = 0x1_0000_0000;

/** The boot that a device is in. */
export interface Reach {
  readonly boot: number;
  readonly uptime: DeviceUptime;
}

export interface CommandsOptions {
  readonly appender: LogAppender;
  readonly clock: Clock;
  readonly monitor: ErrorMonitor;
  readonly meter: Meter;
  readonly send: (device: string, message: Message) => void;
  /** Returns why a command failed, where the gateway knows more than the error code. */
  readonly failureOf?: (device: string, id: number) => string | undefined;
  readonly isKnown: (device: string) => boolean;
  /**
   * What a board's app declares; undefined for a device that does not speak our protocol, and may take texts.
   */
  readonly takes: (device: string) => readonly DeclaredArgument[] | undefined;
  /** Undefined while the device is away. */
  readonly reach: (device: string) => Reach | undefined;
  /** Asks one that is away to greet, should it be there after all. */
  readonly askHello: (device: string) => void;
  readonly onChange: (view: CommandView, offset: number) => void;
  /** Runs before a command is first sent, and may refuse it. Returns what to call when it has ended. */
  readonly onBegin?: (device: string, request: CommandRequest, timeoutMs: number) => Dispose | undefined;
  /** Highest id in the log. */
  readonly lastId: number;
  /** Commands that were asked under a key, as the state has them. */
  readonly kept: readonly KeptCommand[];
  /**
   * Where several gateways give ids to one device: begins at a random one, since clocks and logs of gateways
   * are alike.
   */
  readonly randomId?: number;
}

interface Outstanding {
  readonly device: string;
  readonly command: Command;
  readonly key: string | undefined;
  readonly sentMs: number;
  /** By the clock that is never set. */
  readonly endsMs: number;
  /** These belong to its latest caller. */
  resolve: (view: CommandView) => void;
  reject: (error: TardigradeError) => void;
  /** The boot that may have begun it. */
  sent: SentTo | undefined;
  /** When the first copy left, by the same clock; long ago for that of an earlier try. */
  leftMs: number | undefined;
  /** The device has told us its uptime. */
  isCorrected: boolean;
  percent?: number;
  stopResend: Dispose;
  stopTimeout: Dispose;
}

export class Commands {
  readonly #options: CommandsOptions;
  readonly #keys: CommandKeys;
  readonly #outstanding = new Map<string, Map<number, Outstanding>>();
  readonly totals = { sent: 0, acked: 0 };
  #lastId: number;

  constructor(options: CommandsOptions) {
    this.#options = options;
    const { clock, kept, appender } = options;
    this.#keys = new CommandKeys({
      ...{ clock, kept },
      append: (command) =>
        appender.append({ type: "commandKey", json: JSON.stringify(command) }, { device: command.device }),
    });
    this.#lastId = options.randomId ?? Math.max(options.lastId, Math.floor(clock.wallMs() / 1000) % U32);
  }

  /**
   * Resolves when the device answered. Rejects with COMMAND_TIMEOUT, COMMAND_REJECTED,
   * COMMAND_OUTCOME_UNKNOWN, DEVICE_UNKNOWN, QUEUE_FULL, REQUEST_INVALID, IDEMPOTENCY_KEY_REUSED.
   */
  async run(device: string, request: CommandRequest): Promise<CommandView> {
    const asked = this.#command(device, request);
    const { idempotencyKey: key } = request;
    if (key === undefined) return this.#ask(device, asked, request);
    const keyed = { device, key, name: asked.name, args: argsText(asked) };
    const held = this.#keys.find(keyed);
    if (held?.underWay !== undefined) return held.underWay;
    const { id = request.ticket?.id ?? asked.id, answer, sent = request.ticket } = held?.command ?? {};
    if (answer !== undefined) return answered(answer);
    const underWay = this.#ask(device, { ...asked, id }, request, sent, held?.command.sent !== undefined);
    this.#keys.follow(keyed, underWay);
    return underWay;
  }

  /** `sent` is where an earlier try may have been begun. */
  #ask(
    device: string,
    asked: Command,
    request: CommandRequest,
    sent?: SentTo,
    isRepeated = false,
  ): Promise<CommandView> {
    const waiting = this.#outstanding.get(device) ?? new Map<number, Outstanding>();
    const timeoutMs = Math.min(Math.max(request.timeoutMs ?? TIMEOUT_MS, 1), TIMEOUT_MS_MAX);
    const job = isRepeated ? waiting.get(asked.id) : undefined;
    if (job !== undefined) {
      this.#endWaitIn(job, timeoutMs);
      return new Promise((resolve, reject) => Object.assign(job, { resolve, reject }));
    }
    if (waiting.size >= OUTSTANDING_MAX) {
      throw problem(
        "QUEUE_FULL",
        device,
        `${device} already has ${waiting.size} unanswered commands; wait for one to finish.`,
      );
    }
    const { appender, clock } = this.#options;
    const { idempotencyKey: key } = request;
    // A repetition is answered from memory, so it decides nothing.
    const onEnd = isRepeated ? undefined : this.#options.onBegin?.(device, request, timeoutMs);
    const ofCommand = appender.append({ type: "command", command: asked }, { device });
    const command: Command = { ...asked, hlc: appender.lastStamp };
    // An earlier id is that of a key.
    if (command.id === (this.#lastId + 1) % U32) this.#lastId = command.id;
    const to = sent ?? this.#here(device);
    const offset = key === undefined ? ofCommand : this.#keep({ device, key, command, sent: to });
    const ended = new Promise<CommandView>((resolve, reject) => {
      const outstanding: Outstanding = {
        ...{ device, command, key, resolve, reject },
        sentMs: clock.wallMs(),
        endsMs: clock.monotonicMs() + timeoutMs,
        sent: to,
        leftMs: sent === undefined ? undefined : Number.NEGATIVE_INFINITY,
        isCorrected: false,
        stopResend: () => {},
        stopTimeout: () => {},
      };
      this.#endWaitIn(outstanding, timeoutMs);
      waiting.set(command.id, outstanding);
      this.#outstanding.set(device, waiting);
      // The caller has stored the id of a ticket already.
      if (request.ticket !== undefined) return this.#begin(outstanding, offset);
      // On disk before it is sent: an id must not be used twice, whatever happens to this process.
      appender.durable(offset).then(
        () => this.#begin(outstanding, offset),
        (error: TardigradeError) => this.#drop(outstanding)?.reject(error),
      );
    });
    return onEnd === undefined ? ended : ended.finally(onEnd);
  }

  /** A commandResult came; false when nobody waits for it. */
  answer(device: string, result: CommandResult): boolean {
    const { id, code: number } = result;
    const outstanding = this.#outstanding.get(device)?.get(id);
    const code = number === 0 ? undefined : (errorCodeOf(number) ?? "COMMAND_FAILED");
    const isUnknown = code === "COMMAND_OUTCOME_UNKNOWN";
    if (outstanding === undefined) {
      if (!isUnknown && code !== "COMMAND_EXPIRED") this.#answeredLate(device, result, code);
      return false;
    }
    const reason = this.#options.failureOf?.(device, id);
    if (isUnknown) this.#unknown(outstanding, "no longer remembers whether it carried out", reason);
    else if (code === "COMMAND_EXPIRED") this.#correct(outstanding, result);
    else {
      this.#drop(outstanding);
      const view = endedView(this.#view(outstanding), result, code, this.#options.clock.wallMs());
      this.#end(view, outstanding);
      if (code === undefined) this.totals.acked += 1;
      else {
        const { message } = rejection(view, reason);
        this.#options.monitor.report("COMMAND_REJECTED", { component: "commands", device, message });
      }
      answered(view, reason).then(outstanding.resolve, outstanding.reject);
    }
    return true;
  }

  /** Progress is not logged, so its event has no offset. */
  progress(device: string, { id, percent }: CommandProgress): void {
    const outstanding = this.#outstanding.get(device)?.get(id);
    if (outstanding === undefined || outstanding.percent === percent) return;
    outstanding.percent = percent;
    this.#options.onChange(this.#view(outstanding), -1);
  }

  running(device: string, key?: string): CommandView[] {
    const all = [...(this.#outstanding.get(device)?.values() ?? [])];
    return all.filter((one) => key === undefined || one.key === key).map((one) => this.#view(one));
  }

  /** Sends again what a device with a new session may not have. */
  reopened(device: string): void {
    for (const outstanding of [...(this.#outstanding.get(device)?.values() ?? [])]) this.#send(outstanding);
  }

  /** Its commands end with the error; whether they were carried out is not known. */
  abandon(device: string, error: TardigradeError): void {
    for (const outstanding of [...(this.#outstanding.get(device)?.values() ?? [])])
      this.#drop(outstanding)?.reject(error);
  }

  close(): void {
    for (const waiting of [...this.#outstanding.values()]) {
      for (const outstanding of [...waiting.values()]) {
        const message = "The gateway is shutting down; the command's outcome is unknown.";
        this.#drop(outstanding)?.reject(problem("COMMAND_TIMEOUT", outstanding.device, message));
      }
    }
  }

  #command(device: string, request: CommandRequest): Command {
    if (!this.#options.isKnown(device)) {
      throw problem("DEVICE_UNKNOWN", device, `No device "${device}" has connected to this gateway.`);
    }
    const args = checkedArguments(device, request, this.#options.takes(device));
    return { kind: "command", id: (this.#lastId + 1) % U32, name: request.name, args };
  }

  #begin(outstanding: Outstanding, offset: number): void {
    const { device, command } = outstanding;
    if (this.#outstanding.get(device)?.get(command.id) !== outstanding) return;
    this.totals.sent += 1;
    this.#options.onChange(this.#view(outstanding), offset);
    this.#sendAndRepeat(outstanding);
  }

  #sendAndRepeat(outstanding: Outstanding): void {
    outstanding.stopResend = this.#options.clock.alarm(RESEND_MS, () => this.#sendAndRepeat(outstanding));
    this.#send(outstanding);
  }

  #here(device: string): SentTo | undefined {
    const reach = this.#options.reach(device);
    if (reach === undefined) return undefined;
    const { boot, uptime } = reach;
    return { boot, sinceUs: uptime.atLeastUs(this.#options.clock.monotonicMs()) };
  }

  /** A copy that the device begins while its caller waits. */
  #send(outstanding: Outstanding): void {
    const { device, command, key, endsMs, leftMs } = outstanding;
    const here = this.#here(device);
    if (here === undefined) return this.#options.askHello(device);
    const nowMs = this.#options.clock.monotonicMs();
    if (outstanding.sent !== undefined && outstanding.sent.boot !== here.boot) {
      const beganMs = nowMs - here.sinceUs / 1000;
      if (leftMs !== undefined && leftMs <= beganMs)
        return this.#unknown(outstanding, "restarted before it answered; it may have carried out");
      // The boot before was over by then.
      outstanding.sent = undefined;
    }
    if (outstanding.sent === undefined && key !== undefined) return this.#sendWhenKept(outstanding, here);
    outstanding.sent ??= here;
    this.#options.send(device, {
      ...command,
      boot: here.boot,
      untilUs: here.sinceUs + Math.floor(Math.max(0, endsMs - nowMs) * 1000),
      ...(leftMs === undefined ? {} : { sinceUs: Math.max(1, outstanding.sent.sinceUs) }),
    });
    outstanding.leftMs ??= nowMs;
  }

  /** The device has come back: which boot may begin it is on disk before it can. */
  #sendWhenKept(outstanding: Outstanding, here: SentTo): void {
    const { device, command, key = "" } = outstanding;
    try {
      const offset = this.#keep({ device, key, command, sent: here });
      const send = (): void => {
        if (this.#outstanding.get(device)?.get(command.id) !== outstanding) return;
        outstanding.sent ??= here;
        this.#send(outstanding);
      };
      // A log that fails ends the process.
      this.#options.appender.durable(offset).then(send, () => {});
    } catch {
      // The log is full, and says so; it is tried again with the next repetition.
    }
  }

  #keep(of: {
    readonly device: string;
    readonly key: string;
    readonly command: Command;
    readonly sent: SentTo | undefined;
  }): number {
    const { device, key, command, sent } = of;
    const { id, name } = command;
    return this.#keys.keep({ device, key, name, args: argsText(command), id, sent });
  }

  /**
   * It came too late by the device's clock and in time by ours: we had heard of its uptime with a delay.
   * Once; then the next repetition has to do.
   */
  #correct(outstanding: Outstanding, { result }: CommandResult): void {
    if (outstanding.isCorrected || typeof result !== "number") return;
    outstanding.isCorrected = true;
    const { device } = outstanding;
    this.#options.reach(device)?.uptime.hear(result, this.#options.clock.monotonicMs());
    this.#send(outstanding);
  }

  /** Who asked has been told that no answer came; who asks again under the key is told this one. */
  #answeredLate(device: string, result: CommandResult, code: ErrorCode | undefined): void {
    const command = this.#keys.unanswered(device, result.id);
    if (command === undefined) return;
    const { id, name, askedMs: sentMs } = command;
    const answer = endedView(
      { device, id, name, state: "sent", sentMs },
      result,
      code,
      this.#options.clock.wallMs(),
    );
    this.#log(() => this.#keys.keep({ ...command, answer }));
  }

  /** A job is followed for TIMEOUT_MS_MAX after its last caller has stopped waiting, unless its device is away. */
  #endWaitIn(outstanding: Outstanding, timeoutMs: number, hasCaller = true): void {
    outstanding.stopTimeout();
    outstanding.stopTimeout = this.#options.clock.alarm(timeoutMs, () => {
      const { device, command, percent, sent } = outstanding;
      const message = timeoutText({ ...outstanding, wasSent: sent !== undefined }, timeoutMs);
      if (percent !== undefined && hasCaller && this.#options.reach(device) !== undefined) {
        outstanding.reject(problem("COMMAND_TIMEOUT", device, message, { id: command.id }));
        return this.#endWaitIn(outstanding, TIMEOUT_MS_MAX, false);
      }
      this.#drop(outstanding);
      this.#noAnswer(outstanding, "COMMAND_TIMEOUT", message);
    });
  }

  #unknown(outstanding: Outstanding, what: string, reason?: string): void {
    const { device, command } = outstanding;
    this.#drop(outstanding);
    this.#noAnswer(outstanding, "COMMAND_OUTCOME_UNKNOWN", reason ?? `${device} ${what} ${command.name}.`);
  }

  #noAnswer(
    outstanding: Outstanding,
    code: "COMMAND_TIMEOUT" | "COMMAND_OUTCOME_UNKNOWN",
    message: string,
  ): void {
    const { device, command } = outstanding;
    const endedMs = this.#options.clock.wallMs();
    this.#end({ ...this.#view(outstanding), state: "timeout", code, endedMs });
    this.#options.monitor.report(code, { component: "commands", device, message });
    outstanding.reject(problem(code, device, message, { id: command.id }));
  }

  #end(view: CommandView, answeredTo?: Outstanding): void {
    this.#options.meter.count("tardigrade_commands_total", { state: view.state });
    if (view.state !== "timeout")
      this.#options.meter.duration("command", (view.endedMs ?? view.sentMs) - view.sentMs);
    const result: CommandResult = {
      kind: "commandResult",
      id: view.id,
      code: view.code === undefined ? 0 : ERRORS[view.code].number,
      ...(view.result === undefined ? {} : { result: view.result }),
    };
    const { device } = view;
    const offset = this.#log(() => this.#options.appender.append({ type: "commandEnd", result }, { device }));
    const kept = answeredTo?.key === undefined ? undefined : this.#keys.unanswered(device, view.id);
    if (kept !== undefined) this.#log(() => this.#keys.keep({ ...kept, answer: view }));
    this.#options.onChange(view, offset);
  }

  /**
   * The caller is told all the same; only the record is missing while the log is full, which has its own
   * alert.
   */
  #log(append: () => number): number {
    try {
      return append();
    } catch {
      return -1;
    }
  }

  #view(outstanding: Outstanding): CommandView {
    const { device, command, sentMs, percent } = outstanding;
    return {
      device,
      id: command.id,
      name: command.name,
      state: "sent",
      sentMs,
      ...(percent !== undefined && { percent }),
    };
  }

  #drop(outstanding: Outstanding): Outstanding | undefined {
    const waiting = this.#outstanding.get(outstanding.device);
    if (waiting?.delete(outstanding.command.id) !== true) return undefined;
    if (waiting.size === 0) this.#outstanding.delete(outstanding.device);
    outstanding.stopResend();
    outstanding.stopTimeout();
    return outstanding;
  }
}
