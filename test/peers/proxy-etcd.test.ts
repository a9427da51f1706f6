// @needs etcd
/** Proxies and programs find services through real etcd. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test } from "vitest";
import { etcdBinary, startEtcd } from "../../bench/support/etcd.ts";
import { openService } from "../../host/exports/services.ts";
import { createIdentity } from "../../host/io/tls/identity.ts";
import { ask, placeWith, proxyAt, service } from "../support/proxy-rig.ts";
import { until } from "../support/until.ts";

test("announced and registered instances come and go, strangers are refused, and etcd may fail", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-etcd-"));
  const etcd = await startEtcd(folder, etcdBinary());
  const killEtcd = () => Promise.all(etcd.ports.map((_, at) => etcd.kill(at)));
  onTestFinished(() => killEtcd().then(() => rmSync(folder, { recursive: true, force: true })));
  await etcd.leader();
  const endpoints = etcd.ports.map((port) => `http://127.0.0.1:${port}`);
  const node = (gateway: string, proxy: object) =>
    placeWith(
      JSON.stringify({
        site: "north",
        cluster: { endpoints, gateway },
        proxy: { port: 0, ...proxy },
      }),
    );
  const urls = [(await service("announced")).url];
  const offering = node("a", {
    meshPort: 0,
    meshHost: "127.0.0.1",
    services: [{ name: "scale", urls, announce: true }],
  });
  const calling = node("b", { services: [{ name: "scale" }], routes: [{ service: "scale" }] });
  const [a, b] = [await proxyAt(offering), await proxyAt(calling)];
  const answers = (text: string) => until(text, async () => (await ask(b, "/")).text.includes(text));
  await answers("announced");

  const client = await openService({ data: calling.data, config: calling.config, name: "scale" });
  await until("an instance", () => client.instances.length === 1);
  expect(await (await client.fetch("/")).text()).toBe("announced");
  const stranger = {
    ...createIdentity("b"),
    rejectUnauthorized: false,
    headers: { "x-tardi-service": "scale" },
  };
  expect((await ask({ url: client.instances[0] ?? "" }, "/", stranger)).status).toBe(403);
  await client.close();
  await a.close();
  await answers("no node announces it");

  const other = new Etcd3({ hosts: endpoints });
  const keys = other.namespace("coordination/north/keys/");
  await keys.put("services/broken").value('{"services": ["scale"], "url": "http://["}');
  await keys.put("proxies/broken").value("null");
  await keys
    .put("services/scale-1")
    .value(JSON.stringify({ services: ["scale"], url: (await service("registered")).url }));
  await answers("registered");
  await keys.delete().key("services/scale-1");
  other.close();
  await answers("no node announces it");

  await proxyAt(offering);
  await answers("announced");
  await killEtcd();
  expect((await ask(b, "/")).text).toBe("announced");
});
