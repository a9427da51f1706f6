/** How a limit to tags is given and stored. Version 0.6.0 reads only the lists `users`, `tokens` and `devices`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { accessOf, entriesOf, storedEntries, writesFor } from "../../../host/access/access-entries.ts";
import { EMPTY_ACCESS, parseAccess, serializeAccess, type User } from "../../../host/access/access-file.ts";
import { asUser, credentialsOf, isInForce } from "../../../host/access/credentials.ts";
import { scratchFolder, tardi } from "../../support/command-line.ts";

const ANA: User = { name: "ana", role: "operator", createdMs: 1 };
const LIMITED: User = { ...ANA, tags: ["acme"] };
const root = scratchFolder();

test("the commands keep a limit until it is lifted, and store it where 0.6.0 finds no log-in", async () => {
  const data = join(root, "data");
  const run = (line: string) => tardi(`${line} --data ${data}`);
  const stored = () => JSON.parse(readFileSync(join(data, "access.json"), "utf8"));
  expect(await run("user add ana --role viewer --tags North_Side,tag:acme")).toContain(
    "with the tag acme or north-side",
  );
  await run("token add grafana --role viewer --tags acme --tags south");
  await run("user password ana");
  expect(await run("user role ana operator")).toContain("operator for the devices with the tag acme");
  expect(stored()).toMatchObject({ users: [], tokens: [], limitedTokens: [{ tags: ["acme", "south"] }] });
  expect(await run("user list")).toMatch(/ana +operator +acme,north-side/);
  expect(await run(`device acl ${join(root, "acl")}`)).toContain("it will refuse these users: ana");

  expect(await run("user role ana admin")).toContain("an admin always has all devices");
  expect(await run("token add root --role admin --tags acme")).toContain("an admin always has all devices");
  for (const tags of ["=", "=acme,", "=acme,*", "=a/b"])
    expect(await run(`user role ana viewer --tags${tags}`)).toContain("give 1 to 64 tags");
  await run("user role ana admin --tags *");
  expect(stored().users).toMatchObject([{ name: "ana", role: "admin" }]);
  expect(stored()).not.toHaveProperty("limitedUsers");
});

test.each([[ANA], [{ ...ANA, tags: [] }], [{ ...ANA, tags: "acme" }], [{ ...LIMITED, role: "admin" }]])(
  "a file with the limited user %j lets nobody in",
  (user) => {
    expect(() =>
      parseAccess(JSON.stringify({ ...EMPTY_ACCESS, limitedUsers: [user] }), "access.json"),
    ).toThrow("invalid list");
  },
);

test("a site's store never has a limited log-in under a key that 0.6.0 reads", () => {
  const store = new Map<string, string>();
  const seen = () => accessOf(storedEntries([...store])).users;
  const write = (user: User | undefined) =>
    writesFor("users/ana", user && JSON.stringify(user)).map(([key, json]) => {
      if (json === undefined) store.delete(key);
      else store.set(key, json);
      return seen();
    });
  write(ANA);
  expect(write(LIMITED)).toEqual([[LIMITED], [LIMITED]]);
  expect([...store.keys()]).toEqual(["limitedUsers/ana"]);
  expect(write(ANA)).toEqual([[LIMITED], [ANA]]);
  write(LIMITED);
  // An older node does not know the name, and lets somebody add it again.
  store.set("users/ana", JSON.stringify(ANA));
  expect(seen()).toEqual([LIMITED]);
  expect(write(undefined)).toEqual([[LIMITED], []]);
});

test("a new limit ends what the user has opened before", () => {
  const access = parseAccess(serializeAccess({ ...EMPTY_ACCESS, users: [LIMITED, ANA] }), "access.json");
  expect([...entriesOf(access).values()]).toEqual([JSON.stringify(LIMITED)]);
  expect([ANA, LIMITED].map((user) => isInForce(asUser(user), credentialsOf(access), 0))).toEqual([
    false,
    true,
  ]);
});
