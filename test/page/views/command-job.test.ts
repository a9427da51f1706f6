// @module-tag own-process
/** The page follows a command to its end, and never starts it twice by accident. */
import "../../support/page/window.ts";
import { expect, test } from "vitest";
import { Commands, PastCommands } from "../../../host/ui/controls/commands.tsx";
import { click, has, lacks, shows } from "../../support/page/screen.ts";
import { device, show } from "../../support/page/view.ts";
import { hold, NOW_MS, refusal, serve, server, unreachable } from "../../support/page/window.ts";

const PATH = "api/devices/a/commands";
const ROUTE = `POST ${PATH}`;
const FEEDER = { device: device("a", { commands: ["feed"] }) };
const RUNNING = { device: "a", id: 7, name: "feed", state: "sent", percent: 40, sentMs: NOW_MS - 5000 };
const TIMEOUT = refusal("COMMAND_TIMEOUT", "It did not answer.");

/** Returns how many requests were sent, and how many different keys they had. */
function sent(): number[] {
  const keys = server.requests.flatMap(({ method, headers }) =>
    method === "POST" ? [headers["idempotency-key"]] : [],
  );
  return [keys.length, new Set(keys).size];
}

test("a command that outlasts its request is followed to its end, under one key", async () => {
  const first = hold(ROUTE);
  await show(Commands, FEEDER);
  await click("Feed");
  await click("Run");
  const second = hold(ROUTE);
  // The command has ended by the time that the page hears of the timeout.
  serve({ [PATH]: [] });
  await first(refusal("COMMAND_TIMEOUT", "It had done 96 %.", 504, { isRunning: true }));
  has("feed: waiting for the device");
  await second({ sentMs: 0, endedMs: 20_000 });
  has("feed was acknowledged after 20000 ms.");
  expect(sent()).toEqual([2, 1]);
});

test.each([
  ["a timeout", () => TIMEOUT, 1],
  ["a lost connection", unreachable, 1],
  ["a refusal", () => refusal("COMMAND_REJECTED", "No."), 2],
  ["an unknown outcome", () => refusal("COMMAND_OUTCOME_UNKNOWN", "It has restarted."), 2],
])("two presses, the first of which ends in %s, make so many commands", async (_title, answer, count) => {
  serve({ [ROUTE]: answer, [PATH]: [] });
  await show(Commands, FEEDER);
  await click("Feed");
  await click("Run");
  await click("Run");
  expect(sent()).toEqual([2, count]);
});

test("after a reload, a running command is shown, and the form says that it would run a second time", async () => {
  serve({ [PATH]: [RUNNING] });
  await show(Commands, FEEDER);
  await click("Feed");
  has("[Run a second time] [Cancel] This command is still running.");
  lacks("[Run]");
  await show(PastCommands, { id: "a" });
  shows("feed running 40 % 5 s ago", "li");
});
