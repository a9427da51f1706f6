/** A site of modelled boards, with the three interfaces through which its gateway is timed. */
import { dirname, join } from "node:path";
import { BridgeClient } from "../../host/client/bridge-client.ts";
import { CAPABILITIES } from "../../protocols/table.ts";
import { bridgeTopic } from "../../protocols/topic.ts";
import { type CommandRun, cpuMsDuring, timeCommand, untilQuiet, usualCpuMs } from "../requests/cost.ts";
import { type Abilities, ADMIN, type CustomerSite } from "../requests/customer-site.ts";
import { SITE } from "../support/gateway-process.ts";
import { until } from "../support/until.ts";

const { telemetry, shadow, commands, sleep } = CAPABILITIES;

export const ABILITIES: Abilities = {
  capabilities: (1 << telemetry) | (1 << shadow) | (1 << commands) | (1 << sleep),
  commands: { calibrate: () => ({ code: 0 }) },
};

export class TimedSite {
  readonly site: CustomerSite;
  readonly folder: string;
  readonly configFile: string;
  readonly #cli: string;
  #bridges = 0;

  constructor(site: CustomerSite, cli: string) {
    this.site = site;
    this.folder = dirname(site.gateway.data);
    this.configFile = join(this.folder, "tardigrade.yaml");
    this.#cli = cli;
  }

  /** Saves the token with which commands in the gateway's folder log in. */
  async logInCommands(): Promise<void> {
    const { hasFailed, stderr } = await timeCommand(this.#cli, [
      "token",
      "local",
      "--config",
      this.configFile,
    ]);
    if (hasFailed) throw new Error(stderr);
  }

  async get<Answer>(path: string, token: string = ADMIN): Promise<Answer> {
    return JSON.parse(await this.site.ask(path, token));
  }

  /** Connects a client for requests over MQTT, which ends with the site. Without a token, it is an admin. */
  async bridge(token?: string): Promise<BridgeClient> {
    const name = `bench-${++this.#bridges}`;
    const secret = token ?? (await this.site.addToken({ name, role: "admin" }));
    const client = await this.site.connect(name, secret);
    await client.subscribeAsync(bridgeTopic(SITE, "response/#"), { qos: 1 });
    return new BridgeClient(client, { site: SITE });
  }

  /** Asks only when the gateway is quiet, so that the questions add little to its CPU time. */
  until(what: string, isSo: () => Promise<boolean>): Promise<void> {
    return until(what, () => untilQuiet(this.site.gateway.child).then(isSo));
  }

  /** Returns the gateway's CPU time for a request that can be repeated. */
  requestMs(request: () => Promise<unknown>): Promise<number> {
    return usualCpuMs(this.site.gateway.child, request);
  }

  /** Returns the gateway's CPU time for work that is done once, with all that follows from it. */
  async workMs(work: () => Promise<unknown>): Promise<number> {
    const { child } = this.site.gateway;
    await untilQuiet(child);
    return cpuMsDuring(child, async () => {
      await work();
      await untilQuiet(child);
    });
  }

  /** Returns the CPU time of a command and of the gateway together. `check` throws if the result is wrong. */
  async commandMs(args: readonly string[], check: (run: CommandRun) => void): Promise<number> {
    let ownMs = 0;
    const gatewayMs = await this.workMs(async () => {
      const run = await timeCommand(this.#cli, [...args, "--config", this.configFile]);
      ownMs = run.cpuS * 1000;
      try {
        check(run);
      } catch (cause) {
        throw new Error(
          `tardi ${args.join(" ")} has given a wrong result. ${cause}\n${run.stdout.slice(0, 1000)}${run.stderr}`,
          {
            cause,
          },
        );
      }
    });
    return ownMs + gatewayMs;
  }
}

export function countIn(text: string, pattern: RegExp): number {
  return text.split("\n").filter((line) => pattern.test(line)).length;
}
