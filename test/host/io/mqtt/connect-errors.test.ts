/** The words for a broker that does not let the gateway in, and the keys of a log-in that contradict each other. */
import { expect, test } from "vitest";
import { loginProblem } from "../../../../host/io/mqtt/connect-errors.ts";
import { checkLogin } from "../../../../host/io/mqtt/login-config.ts";

const TLS = { url: "mqtts://b", tls: { cert: "c" } };

test.each([
  [{ code: 4 }, {}, "requires a user name and a password", true],
  [{ code: 5 }, { username: "u" }, "refuses this user name without a password", true],
  [{ code: 134 }, { username: "u", password: "p" }, 'refuses "u" with this password', true],
  [{ code: 135 }, { token: "t" }, "refuses the token", true],
  [{ code: 135 }, TLS, "does not authorize this client certificate", true],
  [{ code: 136 }, {}, "136. Check the broker's log", false],
  [{ message: "no file", advice: "Copy it" }, {}, "no file. Copy it", false],
  [{ code: "ECONNREFUSED" }, TLS, "nothing listens there. Start the broker", false],
  [{ code: "ECONNRESET" }, {}, "A TLS port needs mqtts://", false],
  [{ code: "ECONNRESET" }, TLS, "knows the client certificate", false],
  [{ code: "ECONNRESET" }, { url: "mqtts://b" }, "If the broker requires a client certificate", false],
  [
    { code: "ECONNRESET", message: "before secure TLS" },
    TLS,
    "connection. If the broker does not use TLS",
    false,
  ],
])("%j with the log-in %j: %s", (error, login, words, isRefused) => {
  const problem = loginProblem(error, { url: "mqtt://b", ...login });
  expect([`${problem.detail}. ${problem.advice}`, problem.isRefused]).toEqual([
    expect.stringContaining(words),
    isRefused,
  ]);
});

test.each([
  [
    { token: "t", password: "p", proxy: "http://p", tls: { cert: "c", key: "k", passphraseFile: "f" } },
    undefined,
  ],
  [{ url: "mqtts://[" }, undefined],
  [{ passwordEnv: "P" }, "so it needs a username"],
  [{ username: "u", tokenEnv: "T" }, "cannot be combined with a token"],
  [{ proxy: "socks://p" }, "s.proxy must give a URL"],
  [{ proxy: "p", proxyEnv: "P" }, "s.proxyEnv must give a URL"],
  [{ url: "mqtts://[", proxy: "http://p" }, "s.url must be a URL"],
  [{ url: "mqtt://b", tls: {} }, "needs a url that begins with mqtts://"],
  [{ tls: { key: "k" } }, "needs cert and key"],
  [{ tls: { passphraseFile: "f", passphraseEnv: "P" } }, "more than one passphrase"],
])("the log-in %j has the problem: %s", (login, words) => {
  const problems: string[] = [];
  checkLogin("s", { url: "mqtts://b", ...login }, (_, message) => problems.push(message));
  expect(problems).toEqual(words === undefined ? [] : [expect.stringContaining(words)]);
});
