// A serverless function that lists a gateway's devices. Give it the variables GATEWAY_URL and GATEWAY_TOKEN.
// To get a token, run: tardi token add function --role viewer --days 365
// Whoever can call the function can read that list, so require authentication for it in your cloud.
import type { IncomingMessage, ServerResponse } from "node:http";
import { circuitBreaker, retry, timeout, wrap } from "tardigrade/policy";

// The policies are created outside the handler, so that a warm instance remembers what has failed. They keep
// no timer that would have to run while the instance is frozen. Three attempts can take just over 30 seconds,
// so give the function a longer timeout than that.
const call = wrap(retry({ attempts: 3, baseMs: 50 }), circuitBreaker(), timeout({ ms: 10_000 }));

function listDevices(): Promise<string> {
  const headers = { authorization: `Bearer ${process.env.GATEWAY_TOKEN}` };
  return call.execute(async ({ signal }) => {
    const response = await fetch(`${process.env.GATEWAY_URL}/api/devices`, { headers, signal });
    if (!response.ok) throw new Error(`status ${response.status}`);
    return response.text();
  });
}

/** The entry point for AWS Lambda. */
export async function handler(): Promise<{ statusCode: number; body: string }> {
  return { statusCode: 200, body: await listDevices() };
}

/** The entry point for Google's Functions Framework. */
export async function devices(_request: IncomingMessage, response: ServerResponse): Promise<void> {
  const body = await listDevices();
  response.setHeader("content-type", "application/json").end(body);
}
