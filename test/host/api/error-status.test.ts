/** The HTTP status of each kind of error, and what a client may know of it. */
import { expect, test } from "vitest";
import { errorBody, retryAfterOf, statusOf, toClientError } from "../../../host/api/error-status.ts";
import { listenError } from "../../../host/api/guarded-app.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";

test.each([
  [400, "REQUEST_INVALID DEVICE_ID_INVALID SHADOW_INVALID TOPIC_INVALID"],
  [401, "UNAUTHORIZED"],
  [403, "FORBIDDEN TOPIC_FOREIGN CAPABILITY_DENIED"],
  [404, "NOT_FOUND REQUEST_UNKNOWN DEVICE_UNKNOWN"],
  [412, "SHADOW_VERSION"],
  [413, "PAYLOAD_OVERSIZE RECORD_OVERSIZE"],
  [421, "DEVICE_ELSEWHERE"],
  [
    422,
    "IDEMPOTENCY_KEY_REUSED CONFIG_INVALID AUTH_REQUIRED COMMAND_REJECTED COMMAND_UNKNOWN COMMAND_FAILED",
  ],
  [422, "UPDATE_MANIFEST UPDATE_SIGNATURE UPDATE_BOARD BUILD_FAILED"],
  [429, "RATE_LIMITED", 1],
  [500, "INTERNAL"],
  [502, "COMMAND_OUTCOME_UNKNOWN APP_TRAP"],
  [503, "QUEUE_FULL DEVICE_LIMIT LINK_DOWN BREAKER_OPEN FORWARD_BLOCKED BROKER_UNREACHABLE DISK_IO", 1],
  [504, "COMMAND_TIMEOUT TIMED_OUT"],
  [507, "DISK_FULL", 1],
] as [number, string, number?][])("%d is the status of %s", (status, codes, seconds = undefined) => {
  for (const code of codes.split(" ") as ErrorCode[])
    expect([code, statusOf(code), retryAfterOf(code)]).toEqual([code, status, seconds]);
});

test("no error gets a status that asks for credentials, or that means a missing method or a gateway's timeout, by accident", () => {
  const having = (status: number) =>
    (Object.keys(ERRORS) as ErrorCode[]).filter((code) => statusOf(code) === status).sort();
  expect([401, 501, 504].map(having)).toEqual([["UNAUTHORIZED"], [], ["COMMAND_TIMEOUT", "TIMED_OUT"]]);
});

test.each([
  [{ code: "FST_ERR_CTP_BODY_TOO_LARGE" }, "PAYLOAD_OVERSIZE"],
  [{ code: "FST_ERR_CTP_INVALID_MEDIA_TYPE" }, "REQUEST_INVALID"],
  [{ statusCode: 399 }, "INTERNAL"],
  [{ statusCode: 400 }, "REQUEST_INVALID"],
  [{ statusCode: 499 }, "REQUEST_INVALID"],
  [{ statusCode: 500 }, "INTERNAL"],
  [{ statusCode: "400" }, "INTERNAL"],
])("an error with %j reaches the client as %s", (fields, code) =>
  expect(toClientError(Object.assign(new Error("x"), fields)).code).toBe(code),
);

test("a client learns nothing of a bug, but the cause of another error", () => {
  const cause = new TardigradeError("DISK_IO", "the secret path");
  const told = (code: ErrorCode) =>
    JSON.stringify(errorBody(toClientError(new TardigradeError(code, "secret", { cause }))));
  expect([told("INTERNAL").includes("secret"), told("TIMED_OUT").includes("secret path")]).toEqual([
    false,
    true,
  ]);
});

test("a port that cannot be opened is explained", () => {
  const codes = ["EADDRINUSE", "EACCES", "ENOTFOUND", "EOTHER"].map(
    (code) => Object(listenError({ code }, { host: "h", port: 80 })).code,
  );
  expect(codes).toEqual(["PORT_IN_USE", "CONFIG_INVALID", "CONFIG_INVALID", "EOTHER"]);
});
