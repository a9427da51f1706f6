/** A proxy's spans and metrics, at a receiver that holds them against OpenTelemetry's schema. */
import { expect, onTestFinished, test } from "vitest";
import { openOtlpReceiver } from "../../../support/otlp-receiver.ts";
import { ask, placeWith, proxyAt, service } from "../../../support/proxy-rig.ts";

const [TRACE, PARENT] = ["0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"];

async function traced(ratio: number, statuses: number[]) {
  const receiver = await openOtlpReceiver();
  onTestFinished(() => void receiver.close());
  const it = await service((_, response) => void response.writeHead(statuses.shift() ?? 200).end());
  const settings = {
    port: 0,
    services: [{ name: "it", urls: [it.url] }],
    routes: [{ path: "/a", service: "it" }],
  };
  const tracing = { ratio, slowMs: 60_000 };
  const proxy = await proxyAt(
    placeWith(JSON.stringify({ proxy: settings, tracing, otlp: { url: receiver.url, metricsSeconds: 2 } })),
  );
  return { receiver, it, proxy };
}

test("a caller's trace goes on through each attempt to the service", async () => {
  const { receiver, it, proxy } = await traced(0, [503]);
  await ask(proxy, "/a/b?password=secret", { headers: { traceparent: `00-${TRACE}-${PARENT}-01` } });
  await expect
    .poll(() => receiver.metrics.map(({ name }) => name), { timeout: 30_000 })
    .toContain("tardigrade_proxy_retries_total");
  await proxy.close();
  const [first, second, own] = receiver.spans;
  expect(receiver.invalid).toEqual([]);
  expect(receiver.spans).toMatchObject([
    {
      name: "GET it",
      kind: "SPAN_KIND_CLIENT",
      parentSpanId: own.spanId,
      status: { code: "STATUS_CODE_ERROR" },
    },
    { name: "GET it", parentSpanId: own.spanId },
    { name: "GET /a", kind: "SPAN_KIND_SERVER", traceId: TRACE, parentSpanId: PARENT },
  ]);
  expect(own.resource["service.name"]).toBe("tardigrade-proxy");
  expect(own.attributes).toMatchObject({ "url.path": "/a/b", "http.route": "/a" });
  expect(own.status.code).not.toBe("STATUS_CODE_ERROR");
  expect(it.seen.map(({ headers }) => headers.traceparent)).toEqual(
    [first, second].map(({ spanId }) => `00-${TRACE}-${spanId}-01`),
  );
});

test("without a caller's word the share decides, and what failed is kept", async () => {
  const kept = async (ratio: number) => {
    const { receiver, it, proxy } = await traced(ratio, [200, 500]);
    for (const path of ["/a/sound", "/a/failed", "/unknown", "/.tardi/healthz"])
      await ask(proxy, path, { headers: { traceparent: `00-${"0".repeat(32)}-${PARENT}-01` } });
    await proxy.close();
    expect(it.seen[0]?.headers.traceparent).toMatch(new RegExp(`^00-(?!0{32})\\w{32}-\\w{16}-0${ratio}$`));
    return receiver.spans.flatMap(({ attributes }) => attributes["url.path"] ?? []);
  };
  expect(await kept(0)).toEqual(["/a/failed"]);
  expect(await kept(1)).toEqual(["/a/sound", "/a/failed", "/unknown"]);
});
