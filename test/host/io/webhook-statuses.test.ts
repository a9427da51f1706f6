/** Which answers of a webhook are worth another try. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { postWebhook } from "../../../host/io/http/webhook.ts";

test("a refusal is final, unless it is the server's fault or passes by itself", async () => {
  await using server = createServer(({ url = "" }, response) =>
    response.writeHead(Number(url.slice(1))).end(),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const codesOf = (statuses: readonly number[]) =>
    Promise.all(
      statuses.map((status) =>
        postWebhook(new URL(`http://127.0.0.1:${port}/${status}`), "", {}).catch(
          ({ code }) => code ?? "again",
        ),
      ),
    );
  expect(await codesOf([200, 299])).toEqual([undefined, undefined]);
  expect(await codesOf([408, 409, 423, 425, 429, 500])).toEqual(Array(6).fill("again"));
  expect(await codesOf([300, 400, 410, 499])).toEqual(Array(4).fill("REQUEST_INVALID"));
});

test.each([
  ["Discord", '{"message":"Needs a thread_name","code":220001}', " (Needs a thread_name)"],
  ["Slack", "channel_is_archived", " (channel_is_archived)"],
  ["ntfy", '{"code":42908,"error":"limit reached: daily quota"}', " (limit reached: daily quota)"],
  ["Teams", '{"error":{"code":"X","message":"The trigger is disabled."}}', " (The trigger is disabled)"],
  ["a server that quotes the request", "No /hooks/a1b2c3d4e5\r\nfor t0ken-of-ours", " (No /hooks/… for …)"],
  ["a proxy", "<html><h1>Gone</h1></html>", ""],
  ["a server that does not stop", "x".repeat(20_000), ""],
])("the refusal of %s gives its reason, and no secret", async (_, body, reason) => {
  await using server = createServer((_request, response) => response.writeHead(410).end(body));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/hooks/a1b2c3d4e5`);
  await expect(
    postWebhook(url, "", { headers: { authorization: "Bearer t0ken-of-ours" } }),
  ).rejects.toMatchObject({
    code: "REQUEST_INVALID",
    message: `${url.host} answered 410 Gone${reason}.`,
  });
});
