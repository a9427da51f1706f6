/** Groups of devices on the command line, as a gateway answers over a real broker. */
import { expect, test, vi } from "vitest";
import { devicePlaceCommand, deviceTagCommand } from "../../../host/cli/site/device-commands.ts";
import { commandGroupCommand, shadowSetGroupCommand } from "../../../host/cli/site/group-commands.ts";
import { devicesCommand } from "../../../host/cli/site/site-commands.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { bridgeRig } from "../../support/gateway/bridge-rig.ts";
import { type FakeService, fakeService } from "../../support/gateway/fake-service.ts";

/** What the command writes to standard output. */
async function printed(command: () => Promise<void>): Promise<string> {
  const lines: string[] = [];
  const spy = vi.spyOn(process.stdout, "write").mockImplementation((chunk) => lines.push(String(chunk)) > 0);
  const quiet = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  try {
    await command();
  } finally {
    spy.mockRestore();
    quiet.mockRestore();
  }
  return lines.join("");
}

async function tagged(): Promise<FakeService> {
  const service = fakeService();
  for (const id of ["gh-1", "gh-2"]) await service.note(id, { tags: ["valves"] });
  return service;
}

test("a command to a group tells how many did it, then who did not and why", async () => {
  const service = await tagged();
  await using rig = await bridgeRig(service);
  expect(await printed(() => commandGroupCommand("tag:Valves", "close", ["seconds=5"], rig.reach))).toBe(
    "2 of 2 devices in tag:valves answered close.\n",
  );
  expect(process.exitCode).toBeUndefined();
  const [one, other] = service.commands;
  expect(one).toMatchObject({ name: "close", args: { seconds: 5 }, idempotencyKey: expect.any(String) });
  expect(other).toEqual({ ...one, id: "gh-1" });

  service.failure = new TardigradeError("COMMAND_TIMEOUT", "gh-2 was away.");
  const text = await printed(() => commandGroupCommand("tag:valves", "close", [], rig.reach));
  expect(text).toBe(
    "1 of 2 devices in tag:valves answered close.\nfailed  code             why\ngh-2    COMMAND_TIMEOUT  gh-2 was away.\n",
  );
  expect(process.exitCode).toBe(1);
  const json = await printed(() =>
    commandGroupCommand("tag:valves", "close", [], { ...rig.reach, json: true }),
  );
  expect(JSON.parse(json)).toMatchObject({ tag: "valves", devices: 2, outcomes: [{}, {}] });
  await expect(printed(() => commandGroupCommand("tag:none", "close", [], rig.reach))).rejects.toMatchObject({
    code: "DEVICE_UNKNOWN",
  });
});

test("desired state of a group", async () => {
  const service = await tagged();
  await using rig = await bridgeRig(service);
  expect(await printed(() => shadowSetGroupCommand("tag:valves", ["limit=20", "fan=null"], rig.reach))).toBe(
    "2 of 2 devices in tag:valves have it as their desired state.\n",
  );
  expect(service.shadow("gh-1").desired).toEqual({ limit: 20 });
});

test("devices get into a group and out of it, and are listed with it", async () => {
  const service = fakeService();
  await using rig = await bridgeRig(service);
  expect(await printed(() => devicesCommand(rig.reach))).not.toContain("tags");
  expect(await printed(() => deviceTagCommand("Valves", ["gh-1", "gh-2"], rig.reach))).toBe(
    "2 devices are in tag:valves.\n",
  );
  await printed(() => deviceTagCommand("north", ["gh-1"], rig.reach));
  expect(await printed(() => devicePlaceCommand("gh-2", "barn", rig.reach))).toBe("gh-2 is at: barn\n");
  const listed = await printed(() => devicesCommand(rig.reach));
  expect(listed).toMatch(/errors +place +tags\n/);
  expect(listed).toMatch(/gh-1 .* – +north valves\n/);
  expect(await printed(() => deviceTagCommand("valves", ["gh-1"], { ...rig.reach, isRemoved: true }))).toBe(
    "gh-1 is no longer in tag:valves.\n",
  );
  expect(service.devices().map(({ tags }) => tags)).toEqual([["valves"], ["north"]]);
  await expect(deviceTagCommand("gh-1", ["gh-2", "valves"], rig.reach)).rejects.toThrow(
    /no device "valves". The tag comes first/,
  );
  expect(service.device("gh-2")?.tags).toEqual(["valves"]);
});
