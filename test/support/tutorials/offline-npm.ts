/** Stands in for `npm install NAME…` in a tutorial, which has no network. */
import assert from "node:assert/strict";
import { linkPackages } from "../installed-package.ts";

const [verb, ...packages] = process.argv.slice(2);
assert.equal(verb, "install");
linkPackages(
  packages.map((one) => one.replace(/@[\d.]+$/, "")),
  process.cwd(),
);
