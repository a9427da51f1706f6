/** A change of the settings says what it would switch, and takes nothing away that another entry needs. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openConfig } from "../../../../host/config/config-file.ts";
import { listService } from "../../../../host/server/admin/list-service.ts";
import { ownGateway } from "../../../../host/server/settings/review/own-gateway.ts";
import { reviewOf } from "../../../../host/server/settings/review/review.ts";
import { AutomatedSite, report } from "../../../support/automations/site.ts";
import { enterFolderWith } from "../../../support/folder-with.ts";
import { IDLE_GATEWAY } from "../../../support/gateway/idle-gateway.ts";
import { standIn } from "../../../support/stand-in.ts";

const LEAK = { name: "leak", device: "pump", state: "power", while: 'device("floor").wet' };
const FILL = { name: "fill", device: "pump", state: "power", while: "site.fills" };
const DOOR = {
  name: "door",
  device: "floor",
  when: "bell",
  steps: [{ set: { lock: false } }, { waitSeconds: 600 }, { set: { lock: true } }],
};
const FILLS = { name: "fills", initial: true };
const RULES = { variables: [FILLS], interlocks: [LEAK], outputs: [FILL], automations: [DOOR] };

function placeWith(settings: object) {
  const folder = enterFolderWith({ "tardigrade.yaml": JSON.stringify(settings) });
  mkdirSync(join(folder, "data/log"), { recursive: true });
  return { config: join(folder, "tardigrade.yaml") };
}

test("the question names the interlocks that end and the loads that would switch, and only those", async () => {
  const site = new AutomatedSite(RULES);
  const [pump, floor] = [site.board("pump"), site.board("floor")];
  await site.open();
  report(pump, { power: false });
  report(floor, { wet: true, lock: true, bell: false });
  await site.pass(5);
  const file = openConfig(placeWith(RULES));
  const gateway = ownGateway({ gateway: site.gateway, devices: new Map() });
  const question = (change: Record<string, unknown>, options = {}) =>
    site.settle(
      reviewOf(
        file,
        gateway,
        options,
      )(file.load(change).filled).catch((error) => error.context.question.split("\n")),
    );

  const starts = [
    'The interlock leak would no longer hold "power" of pump at off.',
    'The output "power" of pump would switch to on.',
  ];
  expect(await question({ interlocks: [] })).toEqual(starts);
  expect(await question({ interlocks: [{ ...LEAK, while: 'not device("floor").wet' }] })).toEqual(starts);
  expect(await question({ interlocks: [] }, { isConfirmed: true })).toBeUndefined();
  expect(await question({ interlocks: [{ ...LEAK, name: "flood" }] })).toBeUndefined();
  expect(await question({ outputs: [], automations: [] })).toBeUndefined();
  expect(await question({ automations: [] }, { isRollback: true })).toEqual([
    'The rollback removes automations "door".',
  ]);
  expect(pump.reported.power).toBe(false);

  report(floor, { wet: false, bell: true });
  await site.pass(5);
  expect(await question({ interlocks: [] })).toBeUndefined();
  expect(await question({ outputs: [] })).toEqual(['The output "power" of pump would switch to off.']);
  expect(await question({ automations: [] })).toEqual([
    expect.stringMatching(/door would end its run.*lock/),
  ]);
  expect(await question({ variables: [{ ...FILLS, initial: false }] })).toEqual([
    expect.stringContaining("may switch, because the condition fill reads a value that you change"),
  ]);
});

test("a gateway that cannot say what would switch leaves the question standing", async () => {
  const gateway = { ...IDLE_GATEWAY, switching: () => Promise.reject(new Error("It is down.")) };
  const lists = listService(placeWith(RULES), false, gateway);
  await expect(lists.editAlerts({ list: "interlocks", replaces: "leak" }, "anna")).rejects.toThrow(
    /It is down.\nThe interlock leak changes or ends/,
  );
});

const MAIL = {
  name: "office",
  type: "email",
  url: "smtp://127.0.0.1",
  from: "a@b.example",
  to: ["a@b.example"],
};
const TWICE = { name: "twice", formula: "site.limit * 2" };

test.each<["variables" | "computed" | "automations" | "receivers", string, object, string]>([
  ["variables", "fills", RULES, "The output fill needs the variable fills."],
  [
    "computed",
    "twice",
    {
      variables: [{ name: "limit", initial: 1 }],
      computed: [TWICE],
      interlocks: [{ ...LEAK, while: "site.twice > 3" }],
    },
    "The interlock leak needs the computed value twice.",
  ],
  [
    "automations",
    "door",
    { automations: [DOOR, { name: "night", at: ["22:00"], steps: [{ stop: "door" }] }] },
    "door",
  ],
  ["receivers", "office", { alerts: { receivers: [MAIL] } }, 'report "Weekly" needs the receiver office.'],
])(
  "an entry of %s that another needs stays, even if confirmed",
  async (list, replaces, settings, message) => {
    const reports = async () => [standIn<never>({ title: "Weekly", mail: { receiver: "office" } })];
    const lists = listService(placeWith(settings), false, { ...IDLE_GATEWAY, reports });
    await expect(lists.editAlerts({ list, replaces, isConfirmed: true }, "anna")).rejects.toThrow(message);
  },
);
