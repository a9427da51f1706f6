/** The company's gateway, as `tardi gateway init` sets it up, and its HTTP API. */
import { writeFileSync } from "node:fs";
import { Agent, request } from "undici";
import { freePorts } from "../../../host/io/free-ports.ts";
import type { DeviceSummary } from "../../../host/model/service/devices.ts";
import { until } from "../until.ts";
import { AUTHORITY, type Project, type Started, TARDI } from "./project.ts";

export class Office {
  mqttPort = 0;
  url = "";
  adminPassword = "";
  token = "";
  readonly #project: Project;
  #gateway: Started | undefined;
  #agent: Agent | undefined;

  constructor(project: Project) {
    this.#project = project;
  }

  async open(): Promise<void> {
    const project = this.#project;
    const [mqttPort = 0, httpPort] = await freePorts(2);
    this.mqttPort = mqttPort;
    this.url = `https://localhost:${httpPort}`;
    const { password = "" } = await project.json("gateway init --site lifts --admin ana");
    this.adminPassword = password;
    const config = project
      .read("tardigrade.yaml")
      .replaceAll("0.0.0.0", "127.0.0.1")
      .replace(/\b8883\b/, `${mqttPort}`)
      .replace(/\b8443\b/, `${httpPort}`);
    writeFileSync(project.path("tardigrade.yaml"), config);
    const { token = "" } = await project.json("token add office --role viewer");
    this.token = token;
    this.#agent = new Agent({ connect: { ca: project.read(AUTHORITY) } });
    await this.start();
  }

  async start(): Promise<void> {
    const gateway = this.#project.node(`${TARDI} gateway run --announce`);
    this.#gateway = gateway;
    await until("the gateway runs", () => gateway.output.stdout !== "", { limitMs: 120_000 });
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    await this.#gateway?.kill(signal);
  }

  async get<Result>(path: string): Promise<Result> {
    const { statusCode, body } = await request(this.url + path, {
      dispatcher: this.#agent as Agent,
      headers: { authorization: `Bearer ${this.token}` },
    });
    if (statusCode !== 200) throw new Error(`GET ${path} has given ${statusCode}: ${await body.text()}`);
    return (await body.json()) as Result;
  }

  device(id: string): Promise<DeviceSummary> {
    return this.get(`/api/devices/${id}`);
  }

  async devices(): Promise<readonly DeviceSummary[]> {
    return (await this.get<{ devices: DeviceSummary[] }>("/api/devices")).devices;
  }

  async close(): Promise<void> {
    await this.#agent?.close();
  }
}
