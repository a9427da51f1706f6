/**
 * A release plays every order of up to three events, and the hunt plays a part of them. Each family has a test file of
 * its own, so that several cores share the work, and an interruption repeats only one family.
 */
import { test } from "vitest";
import { drawVariants } from "../tier.ts";
import { enumerateDistinct } from "./equivalents.ts";
import { expectOrdersToPass } from "./expect-orders.ts";
import { SETTINGS, type Story } from "./orders.ts";

const PARTS = 11;

export function testEveryOrder(family: Story["family"]): void {
  const settings = SETTINGS.filter((setting) => setting.family === family);
  const orders = settings.flatMap((setting) => enumerateDistinct(setting, 3));
  test.each(drawVariants(Array.from({ length: PARTS }, (_, part) => part)))(
    `part %i of ${PARTS} of all orders passes`,
    { timeout: 900_000 },
    (part) => expectOrdersToPass(orders.filter((_, at) => at % PARTS === part)),
  );
}
