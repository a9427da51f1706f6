/**
 * Why a broker does not let somebody in, as `tardi doctor` and commands say it; the brokers here are ports
 * that answer so.
 */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, test } from "vitest";
import { tryBroker } from "../../../host/client/broker-login.ts";
import { loginProblem } from "../../../host/io/mqtt/connect-errors.ts";
import type { BrokerLogin } from "../../../host/io/mqtt/login.ts";

async function askedOf(answer: (socket: Socket) => void, login: Omit<BrokerLogin, "url"> = {}) {
  const server = createServer((socket) => {
    socket.on("error", () => {});
    socket.once("data", () => answer(socket));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const problem = await tryBroker({
    url: `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`,
    ...login,
  });
  server.close();
  return problem;
}
const connack = (code: number) => (socket: Socket) => socket.write(Uint8Array.from([0x20, 2, 0, code]));

test("a broker that lets in, refuses, or hangs up", async () => {
  expect(await askedOf(connack(0))).toBeUndefined();
  const named = { username: "gw", password: "wrong" };
  expect(await askedOf(connack(4), named)).toMatchObject({
    detail: expect.stringMatching(/refuses "gw" with this password/),
    isRefused: true,
  });
  expect(await askedOf(connack(5))).toMatchObject({
    detail: expect.stringMatching(/requires a user name and a password/),
  });
  expect(await askedOf((socket) => socket.destroy())).toMatchObject({
    detail: expect.stringMatching(/closes the connection/),
    advice: expect.stringMatching(/mqtts:\/\//),
  });
});

test.each([
  [{ code: "ENOTFOUND" }, /no such host/],
  [{ code: "CERT_HAS_EXPIRED" }, /certificate has expired/],
  [{ code: "ERR_TLS_CERT_ALTNAME_INVALID" }, /for another name/],
  [{ code: "DEPTH_ZERO_SELF_SIGNED_CERT" }, /an authority that this machine does not trust/],
  [{ code: "EPROTO", message: "wrong version number" }, /does not use TLS/],
  [new Error("something new"), /something new/],
])("%j", (error, words) => {
  const { detail, advice } = loginProblem(error, { url: "mqtts://broker" });
  expect(detail).toMatch(words);
  expect(advice).not.toBe("");
});
