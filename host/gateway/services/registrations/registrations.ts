/**
 * Keeps a record for each id that a board has been given, or that people have prepared. A device gets no row before its
 * first message, so it is in no list and raises no alert until then. What waits for it then goes the usual way, with the
 * usual checks, and is struck out afterwards. After a crash between the two, that is simply done again.
 */

import { DISK_FAILURES, handledElsewhere, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { isTardigradeError, requestError, TardigradeError } from "../../../../protocols/error.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { Store } from "../../../cluster/records/store.ts";
import { dueWhile } from "../../../io/every.ts";
import { problemOf } from "../../../model/outside-values.ts";
import type {
  BoardClaim,
  Preparation,
  Registration,
  RegistrationService,
} from "../../../model/schemas/registrations.ts";
import { changedTags } from "../../../model/tags.ts";
import { unknownSettingText } from "../../../model/wording/unknown-setting.ts";
import type { AppData } from "../../control/app-data/app-data.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { Serving } from "../../feature-api/declaration.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { type Entry, RecordBook } from "../../feature-api/record-book.ts";

const NAME = "registrations";
const GROUP = "device";
const REGISTRATIONS_MAX = 10_000;
const DESIRED_CHARS_MAX = 16_384;
/** A node asks the site's store for changes this often, and whenever a device greets. */
const FOLLOW_MS = 60_000;
/** Settings are checked against the device's first report. Without one, they are stored unchecked after this time. */
const REPORT_MS = 90_000;

type Content = Omit<Registration, "device" | "by" | "changedMs">;

export function openRegistrations(
  shared: Store | undefined,
  expected: () => readonly string[],
): Serving<RegistrationService> {
  return (host) => {
    const book = new RecordBook(NAME, host, shared);
    const service = new Registrations(host, book, expected);
    return {
      name: NAME,
      service,
      greeted: () => service.sweepSoon({ follows: true }),
      applied: (applied) => service.follow(applied, true),
      copied: (applied) => service.follow(applied, false),
      dueMs: () => dueWhile(service.hasEntries),
      tick: () => service.sweepSoon(),
      close: () => book.close(),
    };
  };
}

class Registrations implements RegistrationService {
  readonly expected: () => readonly string[];
  readonly #host: GatewayHost;
  readonly #book: RecordBook;
  #known: { readonly revision: number; readonly entries: Map<string, Entry<Registration>> } | undefined;
  /** When each device was first found without a report. */
  readonly #unreportedMs = new Map<string, number>();
  /** A removed device may get a new registration, which its further records must leave alone. */
  readonly #removed: Set<string>;
  #followMs = 0;
  #isSweepDue = false;
  /** Changes take turns, so that two boards cannot both get one id. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(host: GatewayHost, book: RecordBook, expected: () => readonly string[]) {
    this.#host = host;
    this.#book = book;
    this.expected = expected;
    this.#removed = new Set(
      [...host.projection.rows.values()].flatMap(({ id, isRemoved }) => (isRemoved ? id : [])),
    );
  }

  async list(): Promise<Registration[]> {
    await this.#turn;
    await this.#book.followStore().catch(ignoring(OUTAGES, DISK_FAILURES));
    return this.#all();
  }

  prepare({ device, desired: patch = {}, ...notes }: Preparation, by: string): Promise<Registration> {
    return this.#change(device, by, (before) => {
      if (before === undefined && !this.expected().includes(device))
        throw new TardigradeError(
          "DEVICE_UNKNOWN",
          `No device "${device}" has connected to this gateway, and none is expected. Check the id, or run \`tardi device add ${device}\` first.`,
          { context: { device } },
        );
      for (const [key, value] of Object.entries(patch)) {
        // A text may be the JSON of a table, which only the device's own forms can tell.
        const problem = problemOf(key, typeof value === "number" ? value : null);
        if (problem !== undefined) throw requestError(`"${key.slice(0, 40)}" ${problem}.`);
      }
      const entries = Object.entries({ ...before?.desired, ...patch }).filter(([, value]) => value !== null);
      if (
        entries.length > LIMITS.LARGE_SHADOW_ENTRIES_MAX ||
        JSON.stringify(entries).length > DESIRED_CHARS_MAX
      )
        throw requestError(
          `At most ${LIMITS.LARGE_SHADOW_ENTRIES_MAX} settings with ${DESIRED_CHARS_MAX} characters can wait for a device.`,
        );
      const tags = changedTags(before?.tags, notes) ?? before?.tags ?? [];
      return {
        ...(before?.board && { board: before.board }),
        ...(tags.length > 0 && { tags: [...tags] }),
        ...(entries.length > 0 && { desired: Object.fromEntries(entries) }),
      };
    });
  }

  register({ device, replaces, ...board }: BoardClaim, by: string): Promise<Registration> {
    return this.#change(device, by, (before, all) => {
      const other = all.find((one) => one.board?.serial === board.serial && one.device !== device);
      if (other !== undefined)
        throw requestError(
          `The board ${board.serial} is ${other.device} already. To give it another id, run \`tardi device remove ${other.device}\` first.`,
        );
      if (before?.board !== undefined && before.board.serial !== board.serial && !replaces)
        throw requestError(`${device} is the board ${before.board.serial} already, and not ${board.serial}.`);
      return { ...before, board };
    });
  }

  unregister(device: string): Promise<void> {
    return this.#inTurn(async () => {
      await this.#book.compare(GROUP);
      if (!(await this.#all()).some((one) => one.device === device))
        throw new TardigradeError("DEVICE_UNKNOWN", `There is no device "${device.slice(0, 40)}".`);
      await this.#write(device, undefined);
    });
  }

  /** Removing a device frees its id and its board. After a crash in between, removing it again does. */
  follow(applied: readonly Applied[], isOwn: boolean): void {
    for (const { type, row } of applied) {
      if (!row.isRemoved) this.#removed.delete(row.id);
      else if (!this.#removed.has(row.id)) {
        this.#removed.add(row.id);
        if (isOwn) this.unregister(row.id).catch(ignoring("DEVICE_UNKNOWN", OUTAGES, DISK_FAILURES));
      }
      if (type === "reported" && this.#known?.entries.get(row.id)?.content?.desired) this.sweepSoon();
    }
  }

  /** One sweep runs, and at most one waits. A failing disk or store has an alert of its own. */
  get hasEntries(): boolean {
    return this.#known?.entries.size !== 0;
  }

  sweepSoon({ follows = false } = {}): void {
    if (follows) this.#followMs = 0;
    if (this.#isSweepDue) return;
    this.#isSweepDue = true;
    this.#inTurn(() => {
      this.#isSweepDue = false;
      return this.#sweep();
    }).catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  async #sweep(): Promise<void> {
    const { clock, ownership, row } = this.#host;
    if (clock.monotonicMs() >= this.#followMs) {
      this.#followMs = clock.monotonicMs() + FOLLOW_MS;
      await this.#book.followStore();
    }
    for (const { content } of (await this.#entries()).values()) {
      if (content === undefined || row(content.device) === undefined || !ownership.serves(content.device))
        continue;
      // One device's failure must not hold up the others. The next sweep tries it again.
      await this.#handOver(content).catch(ignoring(OUTAGES, DISK_FAILURES));
    }
  }

  /** The tags go first, because they need no report. */
  async #handOver(registration: Registration): Promise<void> {
    const { queries, monitor, row } = this.#host;
    const { device, by, tags, desired, ...rest } = registration;
    const refused: string[] = [];
    const refuse = (error: unknown): void => {
      if (!isTardigradeError(error) || !["SHADOW_INVALID", "REQUEST_INVALID"].includes(error.code))
        throw error;
      refused.push(error.message);
    };
    if ((tags ?? desired) === undefined || row(device)?.isRemoved) return;
    if (tags !== undefined) await queries.note(device, { addTags: tags }).catch(refuse);
    else if (desired === undefined || !this.#hasReported(device)) return;
    else {
      // What somebody has set since the device connected is newer.
      const open = Object.entries(desired).filter(
        ([key]) => !Object.hasOwn(row(device)?.desired.entries ?? {}, key),
      );
      const set = (some: typeof open) => queries.setDesired(device, Object.fromEntries(some), { by });
      // Values may depend on each other, so they go together unless one of them is refused.
      if (open.length > 0)
        await set(open).catch(async () => {
          for (const one of open) await set([one]).catch(refuse);
        });
      const { states = [], reported = {} } = queries.device(device) ?? {};
      const known = [...states.map(({ name }) => name), ...Object.keys(reported)];
      const stored = Object.keys(desired).filter((key) => Object.hasOwn(queries.shadow(device).desired, key));
      refused.push(...stored.flatMap((key) => unknownSettingText(device, key, known) ?? []));
    }
    const all = [...(rest.refused ?? []), ...refused];
    await this.#write(device, {
      ...rest,
      device,
      by,
      ...(tags && desired && { desired }),
      ...(all.length > 0 && { refused: all }),
    });
    if (tags && desired) this.sweepSoon();
    for (const reason of refused) {
      const message = `A value that has waited for ${device} does not fit it, so set another. ${reason}`;
      monitor.report("SHADOW_INVALID", { component: NAME, device, message });
    }
  }

  #hasReported(device: string): boolean {
    const { clock, row, serviceOf, session } = this.#host;
    if (session(device) === undefined) return false;
    const sinceMs = this.#unreportedMs.get(device) ?? clock.monotonicMs();
    const hasStates = Object.keys(row(device)?.reported.entries ?? {}).length > 0;
    const isReady = hasStates || clock.monotonicMs() - sinceMs >= REPORT_MS;
    if (isReady) this.#unreportedMs.delete(device);
    else this.#unreportedMs.set(device, sinceMs);
    return isReady && (serviceOf("appData") as AppData).hasForms(device);
  }

  #change(
    device: string,
    by: string,
    edit: (before: Registration | undefined, all: readonly Registration[]) => Content,
  ): Promise<Registration> {
    return this.#inTurn(async () => {
      await this.#book.compare(GROUP);
      const all = await this.#all();
      const before = all.find((one) => one.device === device);
      if (before === undefined && all.length >= REGISTRATIONS_MAX)
        throw requestError(
          `The gateway has ${REGISTRATIONS_MAX} registrations already. Remove some devices first.`,
        );
      const changedMs = Math.floor(this.#host.clock.wallMs());
      const after = { ...edit(before, all), device, by, changedMs };
      await this.#write(device, after);
      return after;
    });
  }

  async #write(device: string, content: Registration | undefined): Promise<void> {
    const version = ((await this.#entries()).get(device)?.version ?? 0) + 1;
    if (await this.#book.write(`${GROUP}/${device}`, { version, content })) return;
    this.#followMs = 0;
    throw requestError(`Somebody else is changing the registration of ${device}. Try again.`);
  }

  async #all(): Promise<Registration[]> {
    return [...(await this.#entries()).values()].flatMap(({ content }) => content ?? []);
  }

  async #entries(): Promise<Map<string, Entry<Registration>>> {
    const { revision } = this.#book;
    if (this.#known?.revision !== revision) this.#known = { revision, entries: await this.#book.read(GROUP) };
    return this.#known.entries;
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#turn.then(work);
    this.#turn = result.catch(handledElsewhere);
    return result;
  }
}
