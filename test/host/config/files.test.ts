/** Files as people save them, and as the deployment examples have them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { readManifest } from "../../../boards/toolchain/manifest.ts";
import { configOf } from "../../../host/config/config-file.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-files-"));
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
  ['{\n"name": "a//b",\n// why\n}', "line 3 has a comment"],
  ['{\n"name": "a",\n}', "line 2 has a comma after the last entry"],
  ["{ name: 'a' }", "line 1 needs straight double quotes"],
  ["\n", "it is empty"],
])("app.json with %j", (text, message) => {
  writeFileSync(join(folder, "app.json"), text);
  expect(() => readManifest(join(folder, "app.ts"))).toThrow(message);
});

test.each([
  ["", true],
  ["---\n# site: a", true],
  ["# b\nsite: a", false],
])("tardigrade.yaml with %j", (text, isEmpty) => {
  writeFileSync(join(folder, "t.yaml"), text);
  expect(configOf(join(folder, "t.yaml"), folder).warning !== undefined).toBe(isEmpty);
});

test("Kubernetes mounts the image's configuration from a ConfigMap, where every command looks for it", () => {
  const read = (name: string): string =>
    readFileSync(join(import.meta.dirname, "../../../docs/deploy", name), "utf8");
  const [map, , set] = parseAllDocuments(read("kubernetes.yaml")).map((one) => one.toJS());
  const { initContainers, containers, volumes } = set.spec.template.spec;
  expect(parse(map.data["tardigrade.yaml"])).toEqual(parse(read("tardigrade.yaml")));
  expect(volumes).toContainEqual({ name: "config", configMap: map.metadata });
  for (const { volumeMounts } of [...initContainers, ...containers])
    expect(volumeMounts).toContainEqual({
      name: "config",
      mountPath: /WORKDIR (.*)/.exec(read("Dockerfile"))?.[1],
    });
});
