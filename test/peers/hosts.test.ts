// @module-tag own-process
// @needs chromium
/** docs/examples/hosts, against a service that fails every second request. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { build } from "esbuild";
import { afterAll, expect, test } from "vitest";
import { embedCore } from "../../scripts/packaging/embed-core.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { run } from "../support/processes.ts";

const DEVICES = '{"devices":[1,2]}';
let requests = 0;
const server = createServer(({ url }, response) => {
  if (url === "/api/devices") response.statusCode = ++requests % 2 === 1 ? 503 : 200;
  response.setHeader("content-type", "text/html").end(response.statusCode === 200 ? DEVICES : "");
}).listen(0, "127.0.0.1");
await once(server, "listening");
afterAll(() => server.close());
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

async function bundled(name: string, platform: "node" | "browser") {
  const { outputFiles } = await build({
    ...{
      entryPoints: [`docs/examples/hosts/${name}.ts`],
      bundle: true,
      write: false,
      format: "esm",
      platform,
    },
    ...{ alias: { "tardigrade/policy": "./host/exports/policy.ts" }, plugins: [embedCore()] },
  });
  return outputFiles?.[0]?.text ?? "";
}

test("a function, as one file", async () => {
  process.env.GATEWAY_URL = url;
  const { handler } = await import(
    `data:text/javascript,${encodeURIComponent(await bundled("function", "node"))}`
  );
  expect(await handler()).toEqual({ statusCode: 200, body: DEVICES });
});

test("Chromium", async () => {
  await using browser = await launchBrowser();
  const page = await browser.newPage();
  await page.goto(url);
  await page.addScriptTag({ type: "module", content: await bundled("browser", "browser") });
  await expect.poll(() => page.title(), { timeout: 30_000 }).toBe("2 devices");
});

test("the bare core", async () => {
  const { stdout } = await run(process.execPath, ["docs/examples/hosts/bare-core.ts", "build/core.wasm"]);
  expect(stdout).toBe("0 go\n10 go\n20 wait\n1100 go\n");
});
