// @module-tag slow
// @module-tag own-process
/** Choosing, creating and editing dashboards, with the forms of cards and tiles. */
import "../../support/page/window.ts";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { CardForm } from "../../../host/ui/pages/dashboards/card-form.tsx";
import { Dashboards } from "../../../host/ui/pages/dashboards/dashboards.tsx";
import { Directory } from "../../../host/ui/pages/dashboards/directory.ts";
import { offersFor } from "../../../host/ui/pages/dashboards/offers.ts";
import { TileForm } from "../../../host/ui/pages/dashboards/tile-form.tsx";
import {
  all,
  click,
  fill,
  find,
  fire,
  focused,
  go,
  has,
  lacks,
  offered,
  shows,
} from "../../support/page/screen.ts";
import {
  device,
  given,
  hide,
  inFleet,
  logInAs,
  metric,
  openApi,
  show,
  times,
} from "../../support/page/view.ts";
import { browser, deeds, location, pass, SECOND, serve, writes } from "../../support/page/window.ts";

const PATH = "api/dashboards";
const states = [{ name: "door", isReadOnly: true }, { name: "fan" }];
const TANK = device("tank", {
  label: "Tank",
  place: "barn",
  tags: ["vat"],
  metrics: [metric("temp", 5), metric("power", 2, "", { kind: "total" })],
  states,
  reported: { power: true, door: false, fan: true },
  commands: ["stir"],
});
const DEVICES = [
  TANK,
  device("probe", { place: "tank", tags: ["probe"], metrics: [metric("gravity", 2)] }),
  device("lamp", { place: "barn", tags: ["lamp"], commands: ["dim"] }),
];
const directory = new Directory(new Map(DEVICES.map((one) => [one.id, one])));
const item = (kind: string, name: string) => ({ kind, name });

beforeEach(async () => {
  const properties = Object.fromEntries(
    ["kind", "device", "name", "title", "min", "max", "choices"].map((name) => [name, {}]),
  );
  serve({
    "openapi.json": openApi({ [`post ${PATH}`]: { properties: { tiles: { items: { properties } } } } }),
  });
  await given({ devices: DEVICES });
});

describe("the view", () => {
  let kept: Record<string, unknown>[] = [];
  async function view(...dashboards: object[]): Promise<void> {
    kept = dashboards.map((one) => ({ id: "d", title: "Cellar", tiles: [], version: 1, ...one }));
    const save = ({ body }: { body: object }) => (kept = [{ ...body }]);
    serve({
      [PATH]: () => ({ dashboards: kept }),
      [`POST ${PATH}`]: save,
      [`DELETE ${PATH}/d`]: () => (kept = []),
    });
    await show(Dashboards);
  }

  test("shows the automatic dashboard until one is saved, and a viewer cannot edit", async () => {
    await view();
    shows("Overview [Edit] [New dashboard] [Wall screen]", ".dashboard-head");
    has("This dashboard is made from the devices' tags");
    await click("Edit");
    has("[Done] [New dashboard] [Wall screen] [Add a section] [Add a tile] [Rename] Lamp");
    await click("Done");
    await logInAs("viewer");
    shows("Overview Wall screen<#/wall>", ".dashboard-head, .commands");
    await go("#/?id=gone");
    shows("Dashboards This dashboard does not exist any more Choose another one under Dashboards.");
  });

  test("switches between dashboards, and creates, renames and removes one", async () => {
    await logInAs("operator");
    await view({}, { id: "e", title: "Roof" });
    await click("Roof");
    shows("Roof [Cellar] (pressed)[Roof] [Edit] [New dashboard] Wall screen<#/wall?id=e>", ".dashboard-head");
    await click("Cellar");
    await click("Edit");
    has("[Rename] [Remove] A section holds cards");
    await click("Rename");
    has("Title {Cellar}");
    await fill({ Title: "Vault" });
    await click("Save");
    shows("Vault", "h1, form");
    await click("Remove the dashboard Vault");
    has("Overview [Edit]");
    await click("New dashboard");
    await fill({ Title: "Yard" });
    await click("Create");
    has("Yard [Done]");
    expect(kept).toEqual([{ id: location.hash.replace("#/?id=", ""), title: "Yard", tiles: [], version: 0 }]);
  });

  test("creates a link for a wall screen, with a token for that dashboard", async () => {
    serve({ "POST api/tokens": { secret: "s3" } });
    await view({ tiles: [{ kind: "value", device: "a", name: "t" }] });
    await click("Wall screen");
    await fill({ Name: "wall" });
    await click("Create a link");
    has("{http://gateway.test/#/wall?id=d&token=s3} [Close]");
    expect(writes()).toEqual([["POST api/tokens", { name: "wall", role: "viewer", dashboard: "d" }]]);
    await click("Close");
    lacks("stays logged in");
  });

  test("adds, renames, moves and removes sections and cards", async () => {
    const cards = [
      { tag: "vat" },
      { device: "tank", items: [item("value", "temp"), { ...item("chart", "temp"), title: "Heat" }] },
      { device: "x", items: [] },
    ];
    await view({ sections: [{ title: "A", cards }] });
    await click("Edit");
    shows(
      `A [Add a card] [Rename] [Remove] Each vat 1 card with what the device declares [Edit] [Remove]
      Tank 1 card with temp, Heat [Edit] [Move up] [Remove] x 0 cards with nothing [Edit] [Move up] [Remove]`,
      ".outline, p.quiet",
    );
    await click("Move up x");
    await click("Remove the card Each vat");
    await click("Add a section");
    await fill({ Title: "B" });
    await click("Save");
    await click("Move up B");
    await click("Rename A");
    await fill({ Title: "C" });
    await click("Save");
    await click("Edit x");
    await fill({ Device: "lamp", Section: "B" });
    await click("Save");
    await click("Add a card", 1);
    await fill({ "Show a card for": "each probe" });
    await click("Save");
    expect([kept[0]?.sections, all("form")]).toEqual([
      [
        { title: "B", cards: [{ device: "lamp", items: [] }] },
        { title: "C", cards: [cards[1], { tag: "probe" }] },
      ],
      [],
    ]);
  });

  test("asks before Done drops a filled card, and adds no second card after somebody else's change", async () => {
    await view({ sections: [{ title: "A", cards: [{ device: "tank", items: [] }] }] });
    await click("Edit");
    await click("Edit Tank");
    await fill({ Device: "lamp" });
    await fire(find("form"), "input");
    browser.agrees = false;
    await click("Done");
    expect(deeds()).toContain("A form has changes that are not saved. Discard them?");
    kept = [{ ...kept[0], version: 2, sections: [{ title: "A", cards: [{ device: "probe", items: [] }] }] }];
    await pass(60 * SECOND);
    await click("Save");
    has("Nothing is saved, because somebody else has changed or removed this");
    expect(writes()).toEqual([]);
  });

  test("adds and edits tiles, and stops at twelve sections and 24 cards", async () => {
    const sections = times(12, (at) => ({
      title: `S${at}`,
      cards: times(at < 2 ? 24 - at : 0, () => ({ device: "x" })),
    }));
    await view({ sections });
    await click("Edit");
    shows("(disabled)[Add a section] (disabled)[Add a card]", "[disabled]");
    await hide();
    await view({ tiles: [{ ...item("value", "temp"), device: "tank" }] });
    await click("Edit");
    await click("Add a tile");
    await fill({ Device: "probe", Name: "gravity" });
    await click("Save");
    await click("Edit temp");
    await fill({ Title: "Heat" });
    await click("Save");
    shows("Heat gravity", ".tile h2, form");
  });
});

test("a tile's form suggests what fits its kind, and takes a tag only in a fleet", async () => {
  const save = vi.fn(async () => {});
  await show(TileForm, { initial: { device: "tank" }, save });
  expect([offered("Device"), offered("Title")]).toEqual([["tank"], []]);
  for (const [Kind, names, folded] of [
    ["value", "temp power door fan", 1],
    ["consumption", "power", 1],
    ["control", "fan", 0],
  ] as const) {
    await fill({ Kind });
    expect([offered("Name").join(" "), all("details").length]).toEqual([names, folded]);
  }
  await fill({ Device: "tag:vat" });
  await click("Save");
  has("No device has this id or name.");
  await inFleet(true);
  await click("Save");
  expect(save.mock.calls).toEqual([[{ kind: "control", device: "tag:vat" }]]);
});

describe("a card's form", () => {
  const save = vi.fn(async (_card: unknown) => {});
  const form = (initial: object) =>
    show(CardForm, { initial, section: "A", sections: ["A"], directory, save: save.mockClear() });
  const saved = async () => {
    await click("Save");
    return save.mock.lastCall?.[0];
  };

  test("offers what the device has, and what those inside and beside it have", () => {
    const groups = offersFor({ tag: "vat" }, directory, ["probe", "gone"]);
    expect(
      groups.map(({ title, offers }) => [
        title,
        ...offers.map(({ name, kinds }) => `${name}: ${kinds.join(" ")}`),
      ]),
    ).toEqual([
      [
        "the device itself",
        "temp: value chart",
        "power: value chart consumption",
        "power: control",
        "door: value chart",
        "fan: value chart control",
        "stir: command",
      ],
      ["the probe inside it", "gravity: value chart"],
      ["the lamp at the same place", "dim: command"],
      ["probe", "gravity: value chart"],
    ]);
  });

  test("needs a tag or a known device", async () => {
    await form({});
    shows(
      "Show a card for {one device} Device {} The chart shows {24 hours} (primary)[Save] [Cancel] (disabled) Preview Choose a tag or a device.",
    );
    expect([focused(), offered("The chart shows").join()]).toEqual([
      "Show a card for",
      "1 hour,6 hours,24 hours,4 days,7 days,14 days,30 days",
    ]);
    await fill({ Device: "x" });
    expect(await saved()).toBeUndefined();
    has("Choose a tag, or one of the suggested devices. (disabled) Preview There is no device x.");
    await inFleet(true);
    await given({});
    await fill({ "The chart shows": "6 hours", "Or another tag": "far" });
    expect(await saved()).toEqual({ tag: "far", hours: 6 });
  });

  test("ticks, orders, labels and removes items, and previews the card", async () => {
    await form({ device: "probe" });
    shows("From the device itself Gravity 2 {x} Value {x} Chart", ".offers, form p");
    await click("Gravity as chart");
    await fill({ Device: "tank" }, 1);
    for (const box of ["Temp as chart", "Temp as value", "Fan as value"]) await click(box);
    shows(
      `Value: gravity from the device itself {} (disabled)[Move up] [Remove] Value: temp from Tank {} [Move up] [Remove]
      Value: fan from Tank {} [Move up] [Remove] Chart: temp from Tank {} (disabled)[Move up] [Remove]`,
      ".rows",
    );
    await click("Move up the value temp");
    await click("Remove the value fan");
    await fill({ "Label of the value gravity": "SG", "Label of the chart temp": "" });
    has("Temp 5 SG 2", ".card");
    expect(await saved()).toEqual({
      device: "probe",
      items: [
        { ...item("value", "temp"), device: "tank" },
        { ...item("value", "gravity"), title: "SG" },
        { ...item("chart", "temp"), device: "tank" },
      ],
    });
  });

  test.each([
    ["chart", 7, "{} Value {} Chart"],
    ["chart", 8, "{} Value (disabled){} Chart"],
    ["value", 23, "{} Value {} Chart"],
    ["value", 24, "(disabled){} Value (disabled){} Chart"],
  ])("with the kind %s %i times offers %s", async (kind, count, boxes) => {
    await form({ device: "probe", items: times(count, (at) => item(kind, `m${at}`)) });
    shows(boxes, ".offers label");
    expect(all("form p").length).toBe(Number(boxes.includes("disabled")));
  });
});
