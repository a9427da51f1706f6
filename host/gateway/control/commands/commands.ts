/**
 * Sends commands. A command is repeated under one id until the device answers or its time is up. That is safe,
 * because a device answers from memory when it has seen the id among its last eight. Ids start above the highest in
 * the log and above the seconds of the wall clock, so none is used again even if the log was lost. In a site they
 * start at random, because the clocks and logs of its nodes are alike.
 *
 * A device begins a command only while somebody waits for it. Each copy says which boot may begin it, and up to which
 * uptime (device-uptime.ts). What was on its way to one boot is sent to no other, because it may have ended that
 * boot. A pump that pulls the supply down would otherwise start again and again.
 *
 *   asked ──► device away: waits ──► sent to boot 7, repeated ──► answered
 *                                         │        └── time is up: COMMAND_TIMEOUT
 *                                         └── boot 8 says hello: COMMAND_OUTCOME_UNKNOWN
 *
 * A board that sleeps is away from the moment at which it may leave. A gateway that runs alone keeps the commands for
 * such a board across its own restart (queued-commands.ts).
 *
 * A command that has reported progress is a job. Its caller's timeout ends only the caller's wait.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { errorCodeOf, type TardigradeError } from "../../../../protocols/error.ts";
import type { Command, CommandProgress, CommandResult } from "../../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode } from "../../../../protocols/table.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { CommandRequest, CommandView } from "../../../model/service/commands.ts";
import { keptCommands, type SentTo } from "../../data/state/kept-commands.ts";
import { asleepUntilMs } from "../../data/state/stated-sleep.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { AppData } from "../app-data/app-data.ts";
import { decideCommand } from "../outputs/people.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import { checkedArguments, misfitOfForm, withChoicesAsText } from "./command-arguments.ts";
import { CommandKeys } from "./command-keys.ts";
import {
  answered,
  argsText,
  closingError,
  endedView,
  problem,
  rejection,
  timeoutText,
} from "./command-outcome.ts";
import { timeoutOf } from "./timeouts.ts";

const OUTSTANDING_MAX = 8;
const RESEND_MS = 2000;
/** A job is followed for this long after its last caller has stopped waiting. */
const JOB_MS = 600_000;
const U32 = 0x1_0000_0000;

interface Outstanding {
  readonly device: string;
  readonly command: Command;
  readonly key: string | undefined;
  readonly sentMs: number;
  /** It is monotonic. */
  readonly endsMs: number;
  /** These belong to its latest caller. */
  resolve: (view: CommandView) => void;
  reject: (error: TardigradeError) => void;
  /** The boot that may have begun it. */
  sent: SentTo | undefined;
  /** The monotonic time at which the first copy left. That is long ago if an earlier try has sent one. */
  leftMs: number | undefined;
  /** The log says that it waits for a sleeper. */
  readonly isQueued: boolean;
  /** The device has told us its uptime. */
  isCorrected: boolean;
  /** The last attempt to send it has found the device away. */
  isHeld?: boolean;
  percent?: number;
  stopResend: Dispose;
  stopTimeout: Dispose;
}

/** Returns the boot that can begin a command now, and its uptime. It is undefined while the device is away. */
export function sentToOf(host: GatewayHost, device: string): SentTo | undefined {
  const session = host.isGone(device) || host.isAsleep(device) ? undefined : host.session(device);
  return session && { boot: session.helloBoot, sinceUs: session.uptime.atLeastUs(host.clock.monotonicMs()) };
}

export class Commands {
  readonly #host: GatewayHost;
  readonly #keys: CommandKeys;
  readonly #outstanding = new Map<string, Map<number, Outstanding>>();
  readonly totals = { sent: 0, acked: 0 };
  readonly #isShared: boolean;
  #lastId: number;

  constructor(host: GatewayHost, isShared: boolean) {
    const { clock, appender, projection, random } = host;
    const kept = keptCommands(host.state);
    this.#host = host;
    this.#isShared = isShared;
    this.#keys = new CommandKeys(clock, kept, (command) =>
      appender.append({ type: "commandKey", json: JSON.stringify(command) }, { device: command.device }),
    );
    if (isShared) projection.onCommandKeyCopied((json) => this.#keys.takeCopy(JSON.parse(json)));
    const ids = [
      ...Array.from(projection.rows.values(), (row) => row.lastCommandId),
      ...kept.map(({ id }) => id),
    ];
    const seconds = Math.floor(clock.wallMs() / 1000) % U32;
    this.#lastId = isShared ? random.u32() : ids.reduce((highest, id) => Math.max(highest, id), seconds);
  }

  /**
   * Resolves when the device answered. Rejects with COMMAND_TIMEOUT, COMMAND_REJECTED,
   * COMMAND_OUTCOME_UNKNOWN, DEVICE_UNKNOWN, QUEUE_FULL, REQUEST_INVALID, IDEMPOTENCY_KEY_REUSED.
   */
  async run(device: string, request: CommandRequest): Promise<CommandView> {
    const asked = this.#command(device, request);
    // Only a command with a key is in the state, and so can outlast a restart.
    const ownKey = this.#host.row(device)?.sleep && `queued ${asked.id} ${this.#host.random.u32()}`;
    const { idempotencyKey: key = ownKey } = request;
    if (key === undefined) return this.#ask(device, asked, request);
    const keyed = { device, key, name: asked.name, args: argsText(asked) };
    const held = this.#keys.find(keyed);
    if (held?.underWay !== undefined) return held.underWay;
    const { id = request.ticket?.id ?? asked.id, answer, sent = request.ticket } = held?.command ?? {};
    if (answer !== undefined) return answered(answer);
    const isRepeated = held?.command.sent !== undefined;
    const underWay = this.#ask(
      device,
      { ...asked, id },
      { ...request, idempotencyKey: key },
      sent,
      isRepeated,
    );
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
    const timeoutMs = timeoutOf(request);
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
    const { appender, clock } = this.#host;
    const { idempotencyKey: key } = request;
    // A repetition is answered from memory, so it decides nothing.
    const onEnd = isRepeated ? undefined : this.#decide(device, request, timeoutMs);
    const ofCommand = appender.append({ type: "command", command: asked }, { device });
    const command: Command = { ...asked, hlc: appender.lastStamp };
    // An earlier id is that of a key.
    if (command.id === (this.#lastId + 1) % U32) this.#lastId = command.id;
    const to = sent ?? sentToOf(this.#host, device);
    const expiresMs =
      to === undefined && this.#host.row(device)?.sleep ? clock.wallMs() + timeoutMs : undefined;
    const offset = key === undefined ? ofCommand : this.#keep(device, key, command, to, expiresMs);
    const ended = new Promise<CommandView>((resolve, reject) => {
      const outstanding: Outstanding = {
        ...{ device, command, key, resolve, reject },
        isQueued: expiresMs !== undefined,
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
      // The id is on disk before it is sent, so that it is not used twice even after a crash.
      appender.durable(offset).then(
        () => this.#begin(outstanding, offset),
        (error: TardigradeError) => this.#drop(outstanding)?.reject(error),
      );
    });
    return onEnd === undefined ? ended : ended.finally(onEnd);
  }

  /** The command `set` of a third-party device is a decision. Returns what to call when it has ended. */
  #decide(
    device: string,
    { name, args = {}, by, ticket }: CommandRequest,
    timeoutMs: number,
  ): Dispose | undefined {
    const host = this.#host;
    if (name !== "set" || (!host.isProxied(device) && host.row(device)?.model === undefined))
      return undefined;
    const reconciler = host.serviceOf("outputs") as Reconciler;
    return decideCommand(reconciler, device, { args, by, isStep: ticket !== undefined, timeoutMs });
  }

  /** Takes a device's result, and returns whether somebody was waiting for it. */
  answer(device: string, result: CommandResult): boolean {
    const { id, code: number } = result;
    const outstanding = this.#outstanding.get(device)?.get(id);
    const code = number === 0 ? undefined : (errorCodeOf(number) ?? "COMMAND_FAILED");
    const isUnknown = code === "COMMAND_OUTCOME_UNKNOWN";
    if (outstanding === undefined) {
      if (!isUnknown && code !== "COMMAND_EXPIRED") this.#answeredLate(device, result, code);
      return false;
    }
    const reason = this.#host.failureOf(device, id);
    if (isUnknown) this.#unknown(outstanding, "no longer remembers whether it carried out", reason);
    else if (code === "COMMAND_EXPIRED") this.#correct(outstanding, result);
    else {
      this.#drop(outstanding);
      const why = code === undefined ? undefined : (reason ?? this.#reasonOf(outstanding, code));
      const ended = endedView(this.#view(outstanding), result, code, this.#host.clock.wallMs());
      const view = why === undefined ? ended : { ...ended, reason: why };
      this.#end(view, outstanding);
      if (code === undefined) this.totals.acked += 1;
      else {
        const { message } = rejection(view);
        this.#host.monitor.report("COMMAND_REJECTED", { component: "commands", device, message });
      }
      answered(view).then(outstanding.resolve, outstanding.reject);
    }
    return true;
  }

  #reasonOf({ device, command }: Outstanding, code: ErrorCode): string | undefined {
    const host = this.#host;
    if (code === "ARGUMENT") return misfitOfForm(command, host.row(device)?.appData?.forms);
    const appData = host.serviceOf("appData") as AppData;
    return code === "COMMAND_FAILED" ? appData.reasonOf(device, command.name) : undefined;
  }

  /** Progress is not logged, so its event has no offset. */
  progress(device: string, { id, percent }: CommandProgress): void {
    const outstanding = this.#outstanding.get(device)?.get(id);
    if (outstanding === undefined || outstanding.percent === percent) return;
    outstanding.percent = percent;
    this.#emit(this.#view(outstanding), -1);
  }

  running(device: string, key?: string): CommandView[] {
    const all = [...(this.#outstanding.get(device)?.values() ?? [])];
    return all.filter((one) => key === undefined || one.key === key).map((one) => this.#view(one));
  }

  /** Sends again what a device with a new session may not have. */
  reopened(device: string): void {
    for (const outstanding of [...(this.#outstanding.get(device)?.values() ?? [])]) this.#send(outstanding);
  }

  /** Sends what a board that wants to sleep has not been sent yet, and returns whether it has a command to answer. */
  keepsAwake(device: string): boolean {
    for (const outstanding of [...(this.#outstanding.get(device)?.values() ?? [])])
      if (outstanding.isHeld) this.#send(outstanding);
    return this.#outstanding.has(device);
  }

  /** Ends the device's commands with the error. Nobody knows whether they were carried out. */
  abandon(device: string, error: TardigradeError): void {
    for (const outstanding of [...(this.#outstanding.get(device)?.values() ?? [])])
      this.#drop(outstanding)?.reject(error);
  }

  close(): void {
    for (const waiting of [...this.#outstanding.values()])
      for (const outstanding of [...waiting.values()]) {
        const isQueued = outstanding.isQueued && outstanding.sent === undefined;
        this.#drop(outstanding)?.reject(closingError(outstanding, isQueued && !this.#isShared));
      }
  }

  #command(device: string, request: CommandRequest): Command {
    const row = this.#host.projection.rows.get(device);
    if (row === undefined)
      throw problem("DEVICE_UNKNOWN", device, `No device "${device}" has connected to this gateway.`);
    const args = checkedArguments(
      device,
      withChoicesAsText(request, row.appData?.forms),
      this.#host.isProxied(device) ? undefined : row.arguments,
    );
    return { kind: "command", id: (this.#lastId + 1) % U32, name: request.name, args };
  }

  #begin(outstanding: Outstanding, offset: number): void {
    const { device, command } = outstanding;
    if (this.#outstanding.get(device)?.get(command.id) !== outstanding) return;
    this.totals.sent += 1;
    this.#emit(this.#view(outstanding), offset);
    this.#sendAndRepeat(outstanding);
  }

  #sendAndRepeat(outstanding: Outstanding): void {
    outstanding.stopResend = this.#host.clock.alarm(RESEND_MS, () => this.#sendAndRepeat(outstanding));
    this.#send(outstanding);
  }

  /** Sends a copy, which the device begins only while its caller waits. */
  #send(outstanding: Outstanding): void {
    const { device, command, key, endsMs, leftMs } = outstanding;
    const here = sentToOf(this.#host, device);
    outstanding.isHeld = here === undefined;
    if (here === undefined) {
      // A board may be there after all. For a third-party device, the gateway itself would answer.
      if (!this.#host.isProxied(device) && !this.#host.isAsleep(device))
        this.#host.send(device, { kind: "helloRequest", code: 0 });
      return;
    }
    const nowMs = this.#host.clock.monotonicMs();
    if (outstanding.sent !== undefined && outstanding.sent.boot !== here.boot) {
      const beganMs = nowMs - here.sinceUs / 1000;
      if (leftMs !== undefined && leftMs <= beganMs)
        return this.#unknown(outstanding, "restarted before it answered; it may have carried out");
      // The boot before was over by then.
      outstanding.sent = undefined;
    }
    if (outstanding.sent === undefined && key !== undefined) return this.#sendWhenKept(outstanding, here);
    outstanding.sent ??= here;
    this.#host.send(device, {
      ...command,
      boot: here.boot,
      untilUs: here.sinceUs + Math.floor(Math.max(0, endsMs - nowMs) * 1000),
      ...(leftMs === undefined ? {} : { sinceUs: Math.max(1, outstanding.sent.sinceUs) }),
    });
    // A command that has only waited cannot have caused anything.
    if (leftMs === undefined) this.#host.commanded(device, command.name);
    outstanding.leftMs ??= nowMs;
  }

  /** The device has come back. The log must say which boot may begin the command, before that boot can. */
  #sendWhenKept(outstanding: Outstanding, here: SentTo): void {
    const { device, command, key = "" } = outstanding;
    try {
      const offset = this.#keep(device, key, command, here);
      const send = (): void => {
        if (this.#outstanding.get(device)?.get(command.id) !== outstanding) return;
        outstanding.sent ??= here;
        this.#send(outstanding);
      };
      // A log that fails ends the process.
      this.#host.appender.durable(offset).then(send, ignoring(OUTAGES, DISK_FAILURES));
    } catch {
      // A full log has an alert of its own, and the next repetition tries again.
    }
  }

  #keep(device: string, key: string, command: Command, sent: SentTo | undefined, expiresMs?: number): number {
    const { id, name } = command;
    const expiry = expiresMs === undefined ? {} : { expiresMs };
    return this.#keys.keep({ device, key, name, args: argsText(command), id, sent, ...expiry });
  }

  /** The device has found the command expired, because its uptime had reached us late. This corrects that once. */
  #correct(outstanding: Outstanding, { result }: CommandResult): void {
    if (outstanding.isCorrected || typeof result !== "number") return;
    outstanding.isCorrected = true;
    const { device } = outstanding;
    this.#host.session(device)?.uptime.hear(result, this.#host.clock.monotonicMs());
    this.#send(outstanding);
  }

  /** The caller has been told that no answer came. Whoever asks again under the key gets this one. */
  #answeredLate(device: string, result: CommandResult, code: ErrorCode | undefined): void {
    const command = this.#keys.unanswered(device, result.id);
    if (command === undefined) return;
    const { id, name, askedMs: sentMs } = command;
    const answer = endedView(
      { device, id, name, state: "sent", sentMs },
      result,
      code,
      this.#host.clock.wallMs(),
    );
    this.#log(() => this.#keys.keep({ ...command, answer }));
  }

  /** A job is followed for JOB_MS after its last caller has stopped waiting, unless its device is away. */
  #endWaitIn(outstanding: Outstanding, timeoutMs: number, hasCaller = true): void {
    outstanding.stopTimeout();
    outstanding.stopTimeout = this.#host.clock.alarm(timeoutMs, () => {
      const { device, command, percent, sent } = outstanding;
      const row = this.#host.row(device);
      const sleepsMs = row && (asleepUntilMs(row) ?? 0) - this.#host.clock.wallMs();
      const message = timeoutText({ ...outstanding, wasSent: sent !== undefined }, timeoutMs, sleepsMs);
      if (percent !== undefined && hasCaller && sentToOf(this.#host, device) !== undefined) {
        outstanding.reject(problem("COMMAND_TIMEOUT", device, message, { id: command.id, isRunning: true }));
        return this.#endWaitIn(outstanding, JOB_MS, false);
      }
      this.#drop(outstanding);
      // A clock that is set back must not revive it at the next start.
      const kept = outstanding.isQueued && sent === undefined && this.#keys.unanswered(device, command.id);
      if (kept) this.#log(() => this.#keys.keep({ ...kept, expiresMs: undefined }));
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
    const endedMs = this.#host.clock.wallMs();
    this.#end({ ...this.#view(outstanding), state: "timeout", code, endedMs });
    this.#host.monitor.report(code, { component: "commands", device, message });
    outstanding.reject(problem(code, device, message, { id: command.id }));
  }

  #end(view: CommandView, answeredTo?: Outstanding): void {
    this.#host.meter.count("tardigrade_commands_total", { state: view.state });
    if (view.state !== "timeout")
      this.#host.meter.duration("command", (view.endedMs ?? view.sentMs) - view.sentMs);
    const result: CommandResult = {
      kind: "commandResult",
      id: view.id,
      code: view.code === undefined ? 0 : ERRORS[view.code].number,
      ...(view.result === undefined ? {} : { result: view.result }),
    };
    const { device } = view;
    const offset = this.#log(() => this.#host.appender.append({ type: "commandEnd", result }, { device }));
    const kept = answeredTo?.key === undefined ? undefined : this.#keys.unanswered(device, view.id);
    if (kept !== undefined) this.#log(() => this.#keys.keep({ ...kept, answer: view }));
    this.#emit(view, offset);
  }

  #emit(command: CommandView, offset: number): void {
    this.#host.events.emit({ type: "command", offset, command });
    this.#host.waitingChanged(command.device);
  }

  /** The caller gets its answer even if the log is full, which has an alert of its own. */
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
