// @module-tag hunt
/**
 * The installed package in AWS's Lambda runtime client and in Google's Functions Framework. The clouds set
 * the variables by which the gateway recognises a function, so here function-host.ts sets them.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { transformSync } from "esbuild";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { cached, outputOf } from "../support/environments/cache.ts";
import type { Invocation } from "../support/environments/function-host.ts";
import { packedTarball } from "../support/environments/tarball.ts";
import { isolated } from "../support/namespaces.ts";
import { ROOT, run } from "../support/processes.ts";
import { needDebianPackages } from "../support/programs.ts";

const PROJECT = JSON.stringify({
  type: "module",
  dependencies: { "@google-cloud/functions-framework": "5.0.5", "aws-lambda-ric": "4.0.2" },
  // AWS's client compiles its HTTP client from the sources in its package.
  allowScripts: { "aws-lambda-ric": true },
});
const INSTALL = ["install", "--no-audit", "--no-fund", "--prefer-offline"];

const EMBEDDED_GATEWAY = `
  import { readdirSync } from "node:fs";
  import { startGateway } from "tardigrade/gateway";
  export async function aws() {
    const variables = Object.keys(process.env);
    const data = process.env.DATA;
    const { httpPort, close } = await startGateway({ data, mqtt: { port: 0 }, http: { port: 0 } });
    const { status } = await fetch("http://127.0.0.1:" + httpPort + "/readyz");
    await close();
    return { status, variables, files: readdirSync(data) };
  }
  export const google = async (request, response) => response.json(await aws());`;

describe("in a function runtime", () => {
  let project: string;

  beforeAll(async () => {
    project = mkdtempSync(join(tmpdir(), "tardigrade-function-"));
    needDebianPackages(["autoconf", "automake", "libtool", "cmake", "g++", "make", "xz-utils"]);
    const runtimes = await cached("functions", [PROJECT], async (folder) => {
      writeFileSync(join(folder, "package.json"), PROJECT);
      await outputOf("npm", INSTALL, folder);
    });
    cpSync(runtimes, project, { recursive: true, verbatimSymlinks: true });
    await outputOf("npm", [...INSTALL, "--ignore-scripts", await packedTarball()], project);
    const example = readFileSync(join(ROOT, "docs/examples/hosts/function.ts"), "utf8");
    writeFileSync(join(project, "example.js"), transformSync(example, { loader: "ts" }).code);
    writeFileSync(join(project, "embedded.js"), EMBEDDED_GATEWAY);
  }, 1_800_000);
  afterAll(() => rmSync(project, { recursive: true, force: true }));

  async function invoke(cloud: string, file: string, name: string): Promise<Invocation & { log: string }> {
    const host = join(ROOT, "test/support/environments/function-host.ts");
    const command = [process.execPath, host, cloud, file, name, mkdtempSync(join(project, "data-"))];
    const { code, stdout, stderr } = await run("unshare", isolated(command), { cwd: project });
    expect(code, stderr).toBe(0);
    return { ...JSON.parse(stdout), log: stderr };
  }

  test("the example lists a gateway's devices on AWS", async () => {
    const { response } = await invoke("aws", "example", "handler");
    const { statusCode, body } = JSON.parse(response);
    expect(statusCode, response).toBe(200);
    expect(JSON.parse(body)).toMatchObject({ devices: [] });
  });

  test("the example lists a gateway's devices on Google", async () => {
    const { response } = await invoke("google", "example", "devices");
    expect(JSON.parse(response)).toMatchObject({ devices: [] });
  });

  test.each([
    { cloud: "aws", memory: "256", setByRuntime: [] },
    { cloud: "google", memory: "\\d+", setByRuntime: [] },
  ])("startGateway() uses a function's defaults on $cloud", async ({ cloud, memory, setByRuntime }) => {
    const { response, variables, log } = await invoke(cloud, "embedded", cloud);
    const seen: { status: number; variables: string[]; files: string[] } = JSON.parse(response);
    expect(seen.status, response).toBe(200);
    expect(log).toMatch(new RegExp(`serverless function, .* ${memory} MB, data on temporary storage`));
    expect(log).toContain("Acknowledged data can be lost");
    expect(log).toContain('"store.state":"memory"');
    expect(seen.variables.filter((name) => !variables.includes(name))).toEqual(setByRuntime);
    expect(seen.files.filter((name) => name.startsWith("state"))).toEqual([]);
  });
});
