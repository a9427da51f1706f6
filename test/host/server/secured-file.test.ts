// @module-tag slow
/** `tardi gateway init` in a folder that has a tardigrade.yaml. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { configSet } from "../../../host/cli/config/config-commands.ts";
import { givenIn } from "../../../host/config/load.ts";
import { initGateway } from "../../../host/server/setup/gateway-init.ts";
import { ROOT } from "../../support/processes.ts";

function project(text: string) {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-secured-"));
  const umask = process.umask();
  onTestFinished(() => {
    process.umask(umask);
    rmSync(folder, { recursive: true });
  });
  const place = { config: join(folder, "tardigrade.yaml"), data: join(folder, "data") };
  writeFileSync(place.config, text);
  return {
    place,
    read: () => readFileSync(place.config, "utf8"),
    init: (options: object = {}) => initGateway({ ...place, admin: "ana", plainPort: 1883, ...options }),
  };
}

test("a new file names this computer's time zone, and an existing one gets none", async () => {
  const [fresh, existing] = [project(""), project("site: farm\n")];
  rmSync(fresh.place.config);
  const timeZone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  expect([await fresh.init(), givenIn(fresh.read(), "new")]).toMatchObject([{ timeZone }, { timeZone }]);
  await existing.init();
  expect(existing.read()).not.toContain("timeZone");
});

test.each(["brewery", "cold-chain", "energy", "irrigation"])(
  "%s gets TLS, and keeps its settings",
  async (name) => {
    const before = readFileSync(join(ROOT, "docs/examples", name, "tardigrade.yaml"), "utf8");
    const { read, init } = project(before);
    await init();
    const { mqtt, ...others } = Object(givenIn(before, name));
    const tls = { cert: "auto", key: "auto" };
    expect(givenIn(read(), name)).toMatchObject({
      ...others,
      mqtt: { tls, listeners: [...(mqtt?.listeners ?? []), { port: 1883 }] },
      http: { tls },
    });
    expect(read().match(/# .*/g)).toEqual(before.match(/# .*/g));
    await expect(init({ admin: "ben" })).rejects.toThrow("the setting authority");
  },
);

test.each([
  ["mqtt: { host: 0.0.0.0 }\n", {}, "the setting mqtt.host"],
  ["site: barn\n", { site: "shed" }, "Leave out --site"],
  ["site: barn\n", { admin: "Not a name!" }, "name"],
  ["site: barn\n", { plainPort: 8883 }, "8883"],
  ["mqtt: 1883\n", {}, "mqtt must"],
  ["- barn\n", {}, "must"],
])("%j with %j is refused, and stays as it is", async (text, options, reason) => {
  const { read, init } = project(text);
  await expect(init(options)).rejects.toThrow(reason);
  expect(read()).toBe(text);
});

test("a port that was set on the gateway counts like one in the file", async () => {
  const { place, init } = project("site: barn\n");
  await configSet(["mqtt.port", "1884"], place);
  await expect(init()).rejects.toThrow("the setting mqtt.port");
});
