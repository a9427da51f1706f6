/** An app that is edited again and again, and is built both incrementally and whole after each edit. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import { type BuiltApp, buildApp } from "../../../boards/toolchain/build.ts";
import { LastBuild } from "../../../boards/toolchain/front-end/incremental/last-build.ts";
import { firmwareOf } from "../../../host/simulation/tools/firmware/firmware.ts";
import { isTardigradeError } from "../../../protocols/error.ts";
import { createAppFolder } from "../boards/app-folder.ts";

export type Files = Readonly<Record<string, string>>;
/** A build that keeps code also keeps the types. */
export type Kept = "code" | "types" | "nothing";

const MANIFEST = {
  name: "edited",
  version: "0.1.0",
  language: "typescript",
  layout: "large",
  capabilities: ["log", "pins"],
};

export class EditedApp {
  /** The warnings, the log and the error of the latest version. */
  outcome = "";
  readonly #folder = createAppFolder("edited");
  readonly #path = join(this.#folder, "app.ts");
  readonly #last = new LastBuild();

  constructor() {
    writeFileSync(join(this.#folder, "app.json"), JSON.stringify(MANIFEST));
  }

  /** Fails unless both builds have the same outcome. */
  async save(files: Files): Promise<Kept> {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.#folder, name)), { recursive: true });
      writeFileSync(join(this.#folder, name), text);
    }
    const options = {
      path: this.#path,
      board: "virtual",
      isDraft: true,
      collectsAlways: true,
      beforeRead: () => undefined,
    };
    const lastBuild = this.#last;
    const crashes: unknown[] = [];
    const build = (): Promise<BuiltApp> =>
      buildApp({ ...options, lastBuild }).catch((error: unknown) => {
        if (!isTardigradeError(error) || error.message.includes("a bug in Tardigrade")) crashes.push(error);
        throw error;
      });
    this.outcome = await this.#outcomeOf(lastBuild.run(build));
    // The whole build that follows a crash would hide it.
    if (crashes.length > 0) throw crashes[0];
    const { types, code } = lastBuild.reused;
    // A type error comes from checking only some of the files.
    if (types || /\(\d{4,}\)$/m.test(this.outcome)) {
      const whole = await this.#outcomeOf(buildApp(options));
      // An edit may add a `catch` to any caller, so a kept build unwinds an exception, and cannot name its callers.
      const hasUnwound = /trapped: \S+:\d+, (?!.*, in ).*$/.test(this.outcome);
      const expected = hasUnwound ? whole.replace(/, in \S+\(\)(, called by .*)?$/, "") : whole;
      expect(this.outcome, Object.values(files).join("\n")).toBe(expected);
    }
    return code ? "code" : types ? "types" : "nothing";
  }

  replace(name: string, old: string, text: string): Promise<Kept> {
    const source = readFileSync(join(this.#folder, name), "utf8");
    expect(source).toContain(old);
    return this.save({ [name]: source.replace(old, text) });
  }

  [Symbol.dispose](): void {
    this.#last.close();
    rmSync(this.#folder, { recursive: true });
  }

  async #outcomeOf(building: Promise<BuiltApp>): Promise<string> {
    const app = await building.catch((error: Error) => error);
    if (app instanceof Error) return app.message;
    const { clock, gateway } = await (await firmwareOf(app, this.#path)).start();
    const failure = await clock.advance("8s").then(
      () => "",
      ({ message }: Error) => message.replace(/ at [\d.]+ s/, ""),
    );
    return [...app.warnings, ...gateway.logs(), failure].join("\n");
  }
}
