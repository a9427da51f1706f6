/** Bugs in cards and wall screens. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a card picks one of two related devices",
    file: "host/ui/pages/dashboards/directory.ts",
    find: "return second ?",
    replace: "return false ?",
    test: "test/page/card-devices.test.ts",
  },
  {
    name: "a card takes a related device from another site",
    file: "host/ui/pages/dashboards/directory.ts",
    find: "siteOf(device) + place",
    replace: "place",
    test: "test/page/card-devices.test.ts",
  },
  {
    name: "a card section is made for every tag",
    file: "host/ui/pages/dashboards/automatic.ts",
    find: "if (sections.length === MOST.tags) break;",
    replace: "",
    test: "test/page/card-devices.test.ts",
  },
  {
    name: "a card far below the screen loads its chart",
    file: "host/ui/pages/dashboards/card.tsx",
    find: "{isNear && <SmallGraph",
    replace: "{<SmallGraph",
    test: "test/page/cards.test.ts",
  },
  {
    name: "a card's switch reacts to the start of a swipe",
    file: "host/ui/controls/value-input.tsx",
    find: "onClick={() => set(!wanted)}",
    replace: "onPointerDown={() => set(!wanted)}",
    test: "test/page/cards.test.ts",
  },
  {
    name: "a card without a tag or device is saved",
    file: "host/gateway/features/dashboards/dashboards.ts",
    find: "if (problem) throw",
    replace: "if (false) throw",
    test: "test/host/gateway/dashboards.test.ts",
  },
  {
    name: "a card's edit is not pulled into the file",
    file: "host/gateway/features/dashboards/layout.ts",
    find: "return sections.length === 0",
    replace: "return true",
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "a card names a device of a site that the user may not see",
    file: "host/fleet/dashboards.ts",
    find: "card.items.filter(maySee)",
    replace: "card.items",
    test: "test/host/fleet/alerts.test.ts",
  },
  {
    name: "a wall screen accepts an operator's token",
    file: "host/ui/pages/wall/screen-login.tsx",
    find: 'if (role !== "viewer") return TOO_STRONG;',
    replace: "",
    test: "test/page/wall.test.ts",
  },
  {
    name: "a wall screen logs in only once",
    file: "host/ui/pages/wall/screen-login.tsx",
    find: "!isLoggedIn || store.session === undefined",
    replace: "!isLoggedIn",
    test: "test/page/wall.test.ts",
  },
  {
    name: "a wall screen takes silence for health",
    file: "host/ui/pages/wall/wall.tsx",
    find: "SILENCE_MS = 30_000",
    replace: "SILENCE_MS = 1e12",
    test: "test/page/wall.test.ts",
  },
  {
    name: "a wall screen keeps its data after its token is revoked",
    file: "host/ui/pages/wall/screen-login.tsx",
    find: "return REVOKED;",
    replace: "throw error;",
    test: "test/page/wall.test.ts",
  },
];
