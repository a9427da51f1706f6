/**
 * Turns the addresses of a crash into functions and lines. Another thread reads the release for that, and needs seconds for one
 * of 0.7.0 or before. So a question is answered from what is known, and whatever is missing is found in the background. The answers are
 * kept in the state, because a site may delete the release.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import type { ProgramFault } from "../../../../protocols/program-fault.ts";
import type { CrashFrame } from "../../../model/service/crashes.ts";
import type { CrashPlace, KeptRelease, ReleaseSources } from "../../../model/service/rollouts.ts";
import { ignoreFullDisk } from "../../../store/disk-space.ts";
import type { Firmware, RawCrash } from "../../data/state/board-past.ts";
import { decodeJson, encodeJson } from "../../data/state/checkpoint.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

const ROOT = "gateway/crash-frames/";
const ROOT_END = "gateway/crash-frames0";
/** Beyond this, the older half is forgotten, and found again when somebody asks. */
const KNOWN_MAX = 4000;
/** A crash that finds no room here is asked for again by the next question. */
const WANTED_MAX = 1000;

type Crash = RawCrash & { readonly firmware: Firmware };

export class SourceFrames {
  readonly #host: Pick<GatewayHost, "state" | "logger" | "serviceOf">;
  /** An empty list says that the release has no frame of the app's own for that crash. */
  readonly #known = new Map<string, readonly CrashFrame[]>();
  readonly #keys = new WeakMap<Crash, string>();
  #wanted = new Map<string, Crash>();
  #releases: readonly KeptRelease[] = [];
  #isBusy = false;

  constructor(host: Pick<GatewayHost, "state" | "logger" | "serviceOf">) {
    this.#host = host;
    for (const [key, bytes] of host.state.range({ from: ROOT, to: ROOT_END }))
      this.#known.set(key.slice(ROOT.length), decodeJson(bytes) as CrashFrame[]);
  }

  /** No crash waits for its frames. */
  get isSettled(): boolean {
    return !this.#isBusy && ![...this.#wanted.values()].some((crash) => this.#releaseOf(crash));
  }

  of(crash: Crash): readonly CrashFrame[] | undefined {
    if (!crash.detail && !crash.callers?.length && !crash.program?.buildId) return undefined;
    const key = this.#keys.get(crash) ?? keyOf(crash);
    this.#keys.set(crash, key);
    const frames = this.#known.get(key);
    if (frames === undefined && this.#wanted.size < WANTED_MAX) this.#wanted.set(key, crash);
    return frames?.length ? frames : undefined;
  }

  /** A board that has crashed in its trial may have said only the number of that release. */
  versionOf({ app, version, sequence }: Pick<Firmware, "app" | "version" | "sequence">): string {
    return (
      version || (this.#releases.find((one) => one.name === app && one.sequence === sequence)?.version ?? "")
    );
  }

  /** A C firmware that has crashed before it started Tardigrade has said only its build id. */
  programVersionOf({ version, buildId }: Partial<ProgramFault> = {}): string {
    const released = this.#releases.flatMap(({ programs = [] }) => programs);
    const known = version || released.find((one) => one.buildId === buildId)?.version;
    return known ?? (buildId === undefined ? "of an unknown version" : `build ${buildId}`);
  }

  /** Finds the frames that were asked for. Resolves with true if it has found any. */
  async find(): Promise<boolean> {
    const sources = this.#host.serviceOf("rollouts") as ReleaseSources | undefined;
    if (this.#isBusy || this.#wanted.size === 0) return false;
    const wanted = this.#wanted;
    this.#wanted = new Map();
    this.#isBusy = true;
    try {
      this.#releases = (await sources?.releases()) ?? [];
      const builds = Map.groupBy(wanted, ([, crash]) => {
        const release = this.#releaseOf(crash);
        const { board, revision, imageCrc } = crash.firmware;
        return release && `${release.id} ${crash.program?.buildId ?? [board, revision, imageCrc]}`;
      });
      builds.delete(undefined);
      for (const crashes of builds.values()) await this.#findInBuild(sources as ReleaseSources, crashes);
      return builds.size > 0;
    } finally {
      this.#isBusy = false;
    }
  }

  async #findInBuild(sources: ReleaseSources, crashes: readonly (readonly [string, Crash])[]): Promise<void> {
    const [, first] = crashes[0] as readonly [string, Crash];
    const release = this.#releaseOf(first) as KeptRelease;
    const places = crashes.map(
      ([, { detail = 0, callers = [], place, callerSite, program }]): CrashPlace => ({
        detail: program?.pc ?? detail,
        callers: program ? [program.lr] : callers,
        place,
        callerSite,
      }),
    );
    const build = { ...first.firmware, buildId: first.program?.buildId };
    const found = await sources.framesOf(release, build, places).catch((error: Error) => {
      this.#host.logger.warn(
        `The lines of a crash of ${release.name} ${release.version} were not found: ${error.message}`,
      );
      return undefined;
    });
    const forgotten =
      this.#known.size + crashes.length > KNOWN_MAX ? [...this.#known.keys()].slice(0, KNOWN_MAX / 2) : [];
    for (const key of forgotten) this.#known.delete(key);
    // After a failure, the next start of the gateway tries again.
    for (const [at, [key]] of crashes.entries()) this.#known.set(key, found?.[at] ?? []);
    await this.#host.state
      .transaction((transaction) => {
        for (const key of forgotten) transaction.delete(ROOT + key);
        for (const [at, [key]] of found ? crashes.entries() : [])
          transaction.put(ROOT + key, encodeJson(found?.[at]));
      })
      .catch(ignoreFullDisk);
  }

  /** Firmware that was flashed by cable has the number 0. It may be the release with its version, which its checksum then shows. */
  #releaseOf({ firmware: { app, version, sequence, imageCrc }, program }: Crash): KeptRelease | undefined {
    if (program !== undefined)
      return this.#releases.find((one) => one.programs?.some(({ buildId }) => buildId === program.buildId));
    return this.#releases.find(
      (one) =>
        one.name === app && (imageCrc === undefined ? one.sequence === sequence : one.version === version),
    );
  }
}

function keyOf({
  firmware: { app, sequence, board, revision, imageCrc },
  detail = 0,
  callers = [],
  place,
  callerSite,
  program,
}: Crash): string {
  if (program !== undefined) return `program/${program.buildId}/${program.pc}/${program.lr}/${place ?? ""}`;
  const digest = crc32(
    encodeJson([app, board, revision, imageCrc, place, callers, ...(callerSite ? [callerSite] : [])]),
  );
  return `${sequence}/${detail.toString(36)}/${digest.toString(36)}`;
}
