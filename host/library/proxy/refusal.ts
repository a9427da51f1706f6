/** Answers that the proxy gives itself, in the shape of the gateway's errors. */
import type { ServerResponse } from "node:http";

const STATUS = {
  REQUEST_INVALID: 400,
  UNAUTHORIZED: 401,
  FORBIDDEN: 403,
  NOT_FOUND: 404,
  PAYLOAD_OVERSIZE: 413,
  RATE_LIMITED: 429,
  INTERNAL: 500,
  CONNECTION_FAILED: 502,
  BREAKER_OPEN: 503,
  BULKHEAD_FULL: 503,
  TIMED_OUT: 504,
} as const;

/** No Error: under a flood most requests end as one, and a stack costs more than the rest. */
export interface Refusal {
  readonly code: keyof typeof STATUS;
  readonly message: string;
}

export function isRefusalCode(code: string): code is Refusal["code"] {
  return Object.hasOwn(STATUS, code);
}

export function refuse(response: ServerResponse, { code, message }: Refusal, challenge = "Bearer"): void {
  // An answer that has begun can only be cut, so that nobody takes it for whole.
  if (response.headersSent) return void response.destroy();
  const status = STATUS[code];
  const body = JSON.stringify({ error: { code, message } });
  response.writeHead(status, {
    "content-type": "application/json; charset=utf-8",
    "content-length": Buffer.byteLength(body),
    "x-content-type-options": "nosniff",
    ...(status === 401 && { "www-authenticate": challenge }),
    ...((status === 429 || status === 503) && { "retry-after": "1" }),
  });
  response.end(body);
}
