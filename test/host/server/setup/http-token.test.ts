/** The token of the HTTP API may be renewed in its file. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openHttpToken } from "../../../../host/server/access/http-token.ts";
import { folderWith } from "../../../support/folder-with.ts";
import { quietLogger } from "../../../support/quiet.ts";
import { standIn } from "../../../support/stand-in.ts";

test("a token is the first line of its file, and only a new one is announced", () => {
  const tokenFile = join(folderWith({ token: " one \r\nrest" }), "token");
  const { options, reload } = openHttpToken(standIn({ http: { tokenFile } }), quietLogger);
  const renewed: string[] = [];
  options.onTokenRenewed?.((token) => renewed.push(token));
  for (const text of ["one", "", "two", "two", "one"]) {
    writeFileSync(tokenFile, text);
    reload();
  }
  expect([options.token, renewed]).toEqual(["one", ["two", "one"]]);
  expect(openHttpToken(standIn({ http: {} }), quietLogger).options).toEqual({});
});
