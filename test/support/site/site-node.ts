/** A gateway in a process and a folder of its own, on loopback. Meters publish numbers to it. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { readAccess } from "../../../host/config/access-files.ts";
import { ended, MAIN, type Ran, run } from "../processes.ts";

export const TOKEN = "t".repeat(40);
const PLAIN = `plain: { rules: [{ family: meter, topic: "meter/{device}", fields: [{ path: "*", metric: "{1}" }] }] }`;

export class SiteNode {
  readonly name: string;
  readonly folder: string;
  readonly data: string;
  readonly ports: readonly number[];
  child: ChildProcess | undefined;
  said = "";

  constructor(root: string, name: string, ports: readonly number[]) {
    this.name = name;
    this.ports = ports;
    this.folder = join(root, name);
    this.data = join(this.folder, "data");
    mkdirSync(this.folder);
  }

  get file(): string {
    return join(this.folder, "tardigrade.yaml");
  }

  configure(): void {
    const [mqtt, http] = this.ports;
    const login = "username: fleet, password: fleet-password-123";
    const lines = [`mqtt: { port: ${mqtt}, ${login} }`, `http: { port: ${http}, token: ${TOKEN} }`];
    writeFileSync(this.file, `${["site: farm", ...lines, PLAIN].join("\n")}\n`);
  }

  tardi(...args: string[]): Promise<Ran> {
    return run("env", ["HOOK_TOKEN=secret", process.execPath, MAIN, ...args], { cwd: this.folder });
  }

  cluster(...args: string[]): Promise<Ran> {
    return this.tardi(
      "cluster",
      ...args,
      "--name",
      this.name,
      "--host",
      "127.0.0.1",
      "--port",
      `${this.ports[2]}`,
    );
  }

  async start(): Promise<void> {
    const env = { ...process.env, HOOK_TOKEN: "secret" };
    const child = spawn(process.execPath, [MAIN, "gateway", "run", "--announce"], { cwd: this.folder, env });
    this.child = child;
    this.said = "";
    child.stderr.on("data", (chunk: Buffer) => {
      this.said += chunk.toString();
    });
    await Promise.race([once(child.stdout, "data"), ended(child)]);
  }

  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    this.child?.kill(signal);
    if (this.child !== undefined) await ended(this.child);
  }

  /** Publishes rising numbers until `goesOn` says no or the node hangs up. Returns the acknowledged ones. */
  async publish(device: string, goesOn: (count: number) => boolean): Promise<number[]> {
    const login = { username: "fleet", password: "fleet-password-123", reconnectPeriod: 0 };
    const client = await connectAsync(`mqtt://127.0.0.1:${this.ports[0]}`, login);
    const closed = new Promise<false>((resolve) =>
      client.on("error", () => undefined).on("close", () => resolve(false)),
    );
    const acknowledged: number[] = [];
    for (let n = 1; goesOn(acknowledged.length); n += 1) {
      const sent = client.publishAsync(`meter/${device}`, JSON.stringify({ n }), { qos: 1 });
      if (
        !(await Promise.race([
          closed,
          sent.then(
            () => true,
            () => false,
          ),
        ]))
      )
        break;
      acknowledged.push(n);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    client.end(true);
    return acknowledged;
  }

  async stored(device: string): Promise<number[]> {
    const url = `http://127.0.0.1:${this.ports[1]}/api/devices/meter-${device}/telemetry?metric=n&resolution=raw&limit=1000`;
    const response = await fetch(url, { headers: { authorization: `Bearer ${TOKEN}` } });
    const { points = [] } = (await response.json()) as { points?: { value: number }[] };
    return points.map(({ value }) => value);
  }

  async alerts(): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${this.ports[1]}/api/alerts`, {
      headers: { authorization: `Bearer ${TOKEN}` },
    });
    return response.text();
  }

  get tokens(): string[] {
    return readAccess(this.data)?.tokens.map(({ name }) => name) ?? [];
  }
}
