/**
 * Plays the cloud for one call of a function, and prints an `Invocation`. The runtimes listen on every
 * address, so run this program in its own network namespace, in a project that has them installed.
 *
 *     node function-host.ts aws|google FILE EXPORT DATA_FOLDER
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { until } from "../until.ts";

export interface Invocation {
  readonly response: string;
  /** The names of the variables with which the runtime was started. */
  readonly variables: readonly string[];
}

const [cloud, file, name = "", folder = ""] = process.argv.slice(2);
const TARDI = "node_modules/.bin/tardi";
const GATEWAY_URL = "http://127.0.0.1:18080";
const PORT = 19_000;

function start(args: readonly string[], env: Readonly<Record<string, string>>): void {
  spawn(process.execPath, args, { env, stdio: ["ignore", 2, 2] }).once("exit", (code, signal) => {
    throw new Error(`${args[0]} ended with ${code ?? signal}.`);
  });
}

function listening(url: string): Promise<void> {
  return until(`${url} responds`, () => fetch(url).then(Boolean, () => false), { limitMs: 120_000 });
}

/** Starts the gateway that the function calls. Like any that a cloud can reach, it requires a log-in. */
async function startGateway(): Promise<Record<string, string>> {
  const config = join(folder, "tardigrade.yaml");
  const settings = { mqtt: { port: 0 }, http: { port: Number(new URL(GATEWAY_URL).port) } };
  writeFileSync(config, JSON.stringify({ ...settings, data: join(folder, "site"), log: { level: "error" } }));
  const add = [TARDI, "token", "add", "function", "--role", "viewer", "--json", "--config", config];
  const { token } = JSON.parse(execFileSync(process.execPath, add, { encoding: "utf8" }));
  start([TARDI, "gateway", "run", "--config", config], {});
  await listening(`${GATEWAY_URL}/readyz`);
  return { GATEWAY_URL, GATEWAY_TOKEN: token };
}

/** AWS's client fetches its events from Lambda's runtime API, and posts the result or the error there. */
async function invokeOnAws(own: Readonly<Record<string, string>>): Promise<Invocation> {
  const result = Promise.withResolvers<string>();
  const api = createServer((request, response) => {
    if (request.method === "POST") return result.resolve(text(request));
    response.setHeader("lambda-runtime-aws-request-id", "1");
    response.setHeader("lambda-runtime-deadline-ms", Date.now() + 900_000);
    response.setHeader("lambda-runtime-invoked-function-arn", "test");
    response.setHeader("content-type", "application/json").end("{}");
  });
  await once(api.listen(PORT, "127.0.0.1"), "listening");
  const env = {
    ...own,
    AWS_LAMBDA_RUNTIME_API: `127.0.0.1:${PORT}`,
    AWS_LAMBDA_FUNCTION_NAME: "test",
    AWS_LAMBDA_FUNCTION_VERSION: "1",
    AWS_LAMBDA_FUNCTION_MEMORY_SIZE: "256",
    AWS_LAMBDA_LOG_GROUP_NAME: "test",
    AWS_LAMBDA_LOG_STREAM_NAME: "test",
    LAMBDA_TASK_ROOT: process.cwd(),
    _HANDLER: `${file}.${name}`,
  };
  start(["node_modules/aws-lambda-ric/index.mjs"], env);
  return { response: await result.promise, variables: Object.keys(env) };
}

async function invokeOnGoogle(own: Readonly<Record<string, string>>): Promise<Invocation> {
  const env = { ...own, FUNCTION_TARGET: name, FUNCTION_SOURCE: `${file}.js`, PORT: String(PORT) };
  start(["node_modules/.bin/functions-framework"], env);
  // The framework answers this path without calling the function.
  await listening(`http://127.0.0.1:${PORT}/robots.txt`);
  const response = await fetch(`http://127.0.0.1:${PORT}/`);
  return { response: await response.text(), variables: Object.keys(env) };
}

execFileSync("/usr/sbin/ip", ["link", "set", "lo", "up"]);
const own = { ...(await startGateway()), DATA: join(folder, "function") };
console.log(JSON.stringify(await (cloud === "aws" ? invokeOnAws(own) : invokeOnGoogle(own))));
// This is the namespace's first process, so the kernel ends the others.
process.exit(0);
