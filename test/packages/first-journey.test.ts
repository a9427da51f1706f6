// @module-tag hunt
// @module-tag release
/** A user sets up a gateway by the next steps that the installed package prints. The hunt has more journeys. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Agent, request } from "undici";
import { expect } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { installedForUsers, READY } from "../support/next-steps/journey.ts";

const { journey } = installedForUsers();

journey("a new gateway runs, and so does its restored backup", async (user) => {
  const { steps, text } = await user.run("tardi gateway init --config 'my site.yaml' --data 'my data'");
  const [mqtt, http] = await freePorts(2);
  const local = (what: string) =>
    what
      .replace(/\b(8883|8443)\b/g, (port) => `${port === "8883" ? mqtt : http}`)
      .replaceAll("0.0.0.0", "127.0.0.1");
  const config = join(user.cwd, "my site.yaml");
  writeFileSync(config, local(readFileSync(config, "utf8")));
  const ca = readFileSync(join(user.cwd, "my data/authority.pem"));
  const openDashboard = async (step: string | undefined) => {
    // Without this option, the gateway would open the default ports.
    expect(step).toContain("--config");
    const gateway = await user.start(step, READY, { add: "--announce" });
    const dispatcher = new Agent({ connect: { ca } });
    const { body } = await request(local(/https:\S+/.exec(text)?.[0] ?? ""), { dispatcher });
    expect(await body.text()).toContain("ui/main-");
    await dispatcher.close();
    await gateway.stop();
  };
  await user.run(steps[0], { fill: { ID: "lamp-01" } });
  await openDashboard(steps[1]);
  const backup = await user.run("tardi backup 'my backup.tgz' --config 'my site.yaml'");
  const restored = await user.run(backup.steps[0], { fill: { FOLDER: "'new data'" } });
  const stepWith = (words: string) => restored.steps.find((step) => step.includes(words));
  expect((await user.run(stepWith("user list"))).text).toContain("suspended");
  await user.run(stepWith("user resume"));
  await openDashboard(stepWith("gateway run"));
  expect((await user.run("tardi device list --data 'new data'")).text).toContain("lamp-01");
});
