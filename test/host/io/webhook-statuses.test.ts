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
