/**
 * Reads tardigrade.yaml. Whatever is wrong with it is told in one go, each problem with its line and column,
 * the key's path and what would be right: the keys allowed there and the nearest spelling. A file that is
 * wrong anywhere configures nothing.
 *
 * The text is parsed into a tree that knows positions, the plain value is checked against schema.ts,
 * and each problem of the value is looked up in the tree. Hostile input is bounded: the size, the depth, and
 * how far aliases may multiply.
 */

import type { Static, TSchema } from "typebox";
import { Settings } from "typebox/system";
import { Value } from "typebox/value";
import { LineCounter } from "yaml";
import { TardigradeError } from "../../protocols/error.ts";
import { nearest } from "../../protocols/nearest.ts";
import { secretIn } from "../../protocols/variable-secret.ts";
import { SITE_TOKEN_CHARS_MIN } from "../gateway/devices/enrolment/config.ts";
import { isTraced } from "../gateway/services/traces/otlp-config.ts";
import { dotted, type Path, shown } from "../io/yaml/path.ts";
import { PATTERN_WORDS } from "../io/yaml/schema-parts.ts";
import { HIDDEN, isSecretKey } from "../io/yaml/secrets.ts";
import {
  NOWHERE,
  type Places,
  type Problem,
  parseTree,
  placesIn,
  plainValue,
  problem,
} from "../io/yaml/tree.ts";
import { type Known, ruleProblems } from "./cross-checks.ts";
import { FEATURE_SECTIONS } from "./feature-sections.ts";
import { reviewAddresses } from "./modbus-addresses.ts";
import { type Overrides, overridden, pathOfKey, valueAt } from "./overrides.ts";
import { removalAdviceOf } from "./removed-keys.ts";
import { type Config, ConfigSchema, TOKEN_CHARS_MIN } from "./schema.ts";
import { masked } from "./secrets.ts";
import { trafficProblems } from "./sections/proxy-checks.ts";
import { rememberLines } from "./setting-lines.ts";
import { withTypedForms } from "./typed-forms.ts";
import { numberAdvice, patternAdvice } from "./value-advice.ts";

export type { Known } from "./cross-checks.ts";
export type { Config } from "./schema.ts";

export const CONFIG_CHARS_MAX = 256 * 1024;
/** How many problems one error reports. A file with more is probably not a configuration at all. */
const PROBLEMS_MAX = 20;
const SCHEMA_ERRORS_MAX = 200;

/** Environment variables, for passwordEnv, tokenEnv and passphraseEnv. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** Has every variable, for commands that run without the service's. Its value passes as a token and a URL. */
export const ANY_ENVIRONMENT: Environment = new Proxy(
  {},
  { get: () => `http://${"x".repeat(SITE_TOKEN_CHARS_MIN)}.invalid/path` },
);

export interface LoadOptions {
  readonly environment?: Environment;
  readonly knownIn?: (data: string) => Known;
  /** What `tardi config set` changed; it stands over the text. */
  readonly overrides?: Overrides;
  /** Other defaults for where that data folder is. */
  readonly choicesAt?: (data: string) => Overrides;
}

export interface Loaded {
  readonly config: Config;
  /** The text's alone, without defaults. */
  readonly given: unknown;
  /** Defaults and overrides in it, and not what environment variables hold. */
  readonly filled: Config;
  /** The choices that nobody has overruled. */
  readonly chosen: Overrides;
}

/**
 * The configuration that a text stands for, defaults filled in, secrets taken from `environment` where the
 * text says so. Throws CONFIG_INVALID, or AUTH_REQUIRED when all that is wrong is an address beyond loopback
 * without authentication.
 */
export function loadConfig(
  text: string,
  fileName: string,
  environment: Environment = {},
  knownIn?: (data: string) => Known,
): Config {
  const known = knownIn === undefined ? {} : { knownIn };
  return loadLayers(text, fileName, { environment, ...known }).config;
}

const nobody = (): Known => ({ people: false, clients: false });

/** The same with what it was made of. */
export function loadLayers(
  text: string,
  fileName: string,
  { environment = {}, knownIn = nobody, overrides = {}, choicesAt = () => ({}) }: LoadOptions,
): Loaded {
  // Every way to change settings ends here, and none of them may come to run a program.
  if (Object.keys(overrides).some((key) => pathOfKey(key)[0] === "virtualAddress"))
    throw new TardigradeError(
      "CONFIG_INVALID",
      "virtualAddress names a program to run, so it can be set only in each node's own tardigrade.yaml. " +
        "Edit that file, and restart the gateway.",
    );
  const { lines, document, problems, given } = parseGiven(text, fileName);
  const places = placesIn(document, Object.keys(overrides).map(pathOfKey));
  const said = withTypedForms(ConfigSchema, overridden(given, overrides));
  const usual = Value.Default(ConfigSchema, withoutEmptySections(structuredClone(said))) as Config;
  problems.push(...schemaProblems(places, usual));
  if (problems.length > 0) throw failure(fileName, lines, problems);
  // A choice switches nothing on.
  const isOpen = (key: string): boolean =>
    valueAt(said, pathOfKey(key)) === undefined && (!key.startsWith("tracing.") || isTraced(usual));
  const chosen = Object.fromEntries(Object.entries(choicesAt(usual.data)).filter(([key]) => isOpen(key)));
  const filled = overridden(usual, chosen) as Config;
  const config = withSecrets(filled, environment, places, problems);
  problems.push(
    ...ruleProblems(config, knownIn(config.data), places),
    ...trafficProblems(config.proxy, places),
  );
  if (problems.length > 0) throw failure(fileName, lines, problems);
  rememberLines(config, text, fileName, Object.keys(overrides).map(pathOfKey));
  return { config, given, filled, chosen };
}

/** Returns what the text says, unchecked and without defaults. Throws CONFIG_INVALID if it is not YAML. */
export function givenIn(text: string, fileName: string): unknown {
  return parseGiven(text, fileName).given;
}

function parseGiven(text: string, fileName: string) {
  const lines = new LineCounter();
  if (text.length > CONFIG_CHARS_MAX) throw tooLong(fileName, lines);
  const { document, problems } = parseTree(text, lines);
  if (problems.length > 0) throw failure(fileName, lines, problems);
  reviewAddresses(document, fileName, lines);
  const given = withTypedForms(ConfigSchema, plainValue(document, problems));
  if (problems.length > 0) throw failure(fileName, lines, problems);
  return { lines, document, problems, given };
}

/**
 * Only where the site's data is; the rest of the file may be wrong, as long as it is YAML. Throws
 * CONFIG_INVALID.
 */
export function loadPlace(text: string, fileName: string): { readonly site: string; readonly data: string } {
  const lines = new LineCounter();
  const { document, problems } = parseTree(text.slice(0, CONFIG_CHARS_MAX), lines);
  if (problems.length > 0) throw failure(fileName, lines, problems);
  const { site, data } = Object(plainValue(document, problems)) as Partial<Config>;
  const given = { ...(site === undefined ? {} : { site }), ...(data === undefined ? {} : { data }) };
  const filled = Value.Default(ConfigSchema, given);
  problems.push(...schemaProblems(placesIn(document, []), filled));
  if (problems.length > 0) throw failure(fileName, lines, problems);
  const place = filled as Config;
  return { site: place.site, data: place.data };
}

/**
 * Reads a YAML file that the configuration names, with the same kind of messages. `check` reports what the
 * schema cannot. Throws CONFIG_INVALID.
 */
export function loadDocument<T extends TSchema>(
  schema: T,
  text: string,
  fileName: string,
  check: (value: Static<T>, add: (path: Path, message: string) => void) => void,
  { hasDefaults = false } = {},
): Static<T> {
  const lines = new LineCounter();
  if (text.length > CONFIG_CHARS_MAX) throw tooLong(fileName, lines);
  const { document, problems } = parseTree(text, lines);
  reviewAddresses(document, fileName, lines);
  const value = problems.length === 0 ? plainValue(document, problems) : undefined;
  if (hasDefaults) Value.Default(schema, value);
  const places = placesIn(document, []);
  if (problems.length === 0) problems.push(...schemaProblems(places, value, schema));
  if (problems.length === 0)
    check(value as Static<T>, (path, message) => problems.push(problem(places.value(path), message)));
  if (problems.length > 0) throw failure(fileName, lines, problems);
  return value as Static<T>;
}

function tooLong(fileName: string, lines: LineCounter): TardigradeError {
  return failure(fileName, lines, [
    problem(0, `the file is longer than ${CONFIG_CHARS_MAX} characters; is it the right one?`),
  ]);
}

/** `mqtt:` or `serial:` with everything below it commented out means its defaults. */
function withoutEmptySections(value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  const kept = Object.entries(value).filter(
    ([name, found]) => found !== null || !/^(?:object|array)$/.test(schemaAt([name]).type ?? ""),
  );
  return Object.fromEntries(kept);
}

function schemaProblems(places: Places, value: unknown, root: TSchema = ConfigSchema): Problem[] {
  const problems: Problem[] = [];
  for (const error of allErrors(root, value)) {
    const path = pathOf(error.instancePath);
    const params = error.params as { additionalProperties?: string[]; requiredProperties?: string[] };
    const schema = schemaAt(path, root);
    // The schema `false` that stands for an unknown key is told by its parent.
    if (error.keyword === "boolean") continue;
    if (error.keyword === "additionalProperties") {
      for (const name of params.additionalProperties ?? []) {
        // In braces, YAML reads `scale: 0,01` as the number 0 and a key without a value.
        const isFraction = /^\d+$/.test(name) && valueAt(value, [...path, name]) === null;
        const hint = isFraction ? ". If a number has a decimal comma, write it with a point, as in 0.01" : "";
        problems.push(
          problem(
            places.key([...path, name]),
            unknownKey(path, keyToShow(valueAt(value, path), name), schema) + hint,
          ),
        );
      }
    } else if (error.keyword === "required") {
      for (const name of params.requiredProperties ?? []) {
        const { enum: choices, description } = schemaAt([...path, name], root);
        const hint = choices === undefined ? "" : ` (${description}); give one of ${choices.join(", ")}`;
        problems.push(problem(places.key(path), `${dotted([...path, name])} is missing${hint}`));
      }
    } else {
      const found = valueAt(value, path);
      problems.push(problem(places.value(path), wrongValue(path, found, schema)));
    }
  }
  return unique(problems);
}

/** typebox stops at eight unless told otherwise, and takes that for the whole process only. */
function allErrors(root: TSchema, value: unknown): ReturnType<typeof Value.Errors> {
  const { maxErrors } = Settings.Get();
  Settings.Set({ maxErrors: SCHEMA_ERRORS_MAX });
  try {
    return Value.Errors(root, value);
  } finally {
    Settings.Set({ maxErrors });
  }
}

/**
 * A key without a value may be a part of a password: YAML reads `{ password: ab,cd }` as two keys, and
 * `{ pasword:abcd }` as one.
 */
function keyToShow(section: unknown, name: string): string {
  const keys = section as Readonly<Record<string, unknown>>;
  if (keys[name] !== null) return name;
  return Object.keys(keys).some(isSecretKey) ? HIDDEN : name.replace(/([:= ]).+/s, `$1${HIDDEN}`);
}

function unknownKey(path: Path, name: string, schema: SchemaNode): string {
  const removal = removalAdviceOf([...path, name]);
  if (removal !== undefined) return removal;
  const allowed = Object.keys(schema.properties ?? {});
  const near = nearest(name, allowed);
  const hint = near === undefined ? "" : ` Did you mean "${near}"?`;
  const where = path.length === 0 ? "the file" : dotted(path);
  if (name === "then" && allowed.includes("if"))
    return `unknown key "then" in ${where}. Steps are not nested; repeat the same if on each step of the branch`;
  return `unknown key "${shown(name)}" in ${where}.${hint} Allowed: ${allowed.join(", ")}`;
}

function wrongValue(path: Path, found: unknown, schema: SchemaNode): string {
  const name = path.length === 0 ? "the file" : dotted(path);
  if (schema.enum !== undefined) {
    const near = typeof found === "string" ? nearest(found, schema.enum) : undefined;
    const listed = schema.enum.length > 10 ? "a known one" : `one of ${schema.enum.join(", ")}`;
    const hint = near === undefined ? "" : `; did you mean "${near}"?`;
    return `${name} must be ${listed}, not ${quoted(path, found)}${hint}`;
  }
  const not = `, not ${quoted(path, found, schema)}`;
  if (path.at(-1) === "tls" && Array.isArray(schema.type))
    return `${name} must be false, or a section with keys (${Object.keys(schema.properties ?? {}).join(", ")})${not}`;
  const alike = schema.anyOf?.find(({ type }) => type?.replace("integer", "number") === typeof found);
  if (alike !== undefined && typeof found !== "object") return wrongValue(path, found, alike);
  switch (schema.type) {
    case "integer":
    case "number": {
      const kind = schema.type === "integer" ? "a whole number" : "a number";
      const range = schema.minimum === undefined ? "" : ` from ${schema.minimum} to ${schema.maximum}`;
      return `${name} must be ${kind}${range}${not}${numberAdvice(path, found)}`;
    }
    case "object":
      if (schema.properties === undefined) return `${name} must be a section (${schema.description})${not}`;
      return `${name} must be a section with keys (${Object.keys(schema.properties ?? {}).join(", ")})${not}`;
    case "boolean":
      return `${name} must be true or false${not}`;
    case "array": {
      const range = schema.minItems === undefined ? "at most" : `${schema.minItems} to`;
      const has = Array.isArray(found) ? `, not ${found.length}` : not;
      return `${name} must be a list of ${range} ${schema.maxItems} entries${has}`;
    }
    default: {
      if (path[0] === "automations" && path.at(-1) === "device" && JSON.stringify(found)?.includes("{{"))
        return `${name} takes no expression; write a step with if for each device, or use a tag`;
      if (Array.isArray(found) && path.at(-1) === "device")
        return schema.anyOf
          ? `${name} must be a device's id, or a list of 1 to ${schema.anyOf.at(-1)?.maxItems} different ids`
          : `${name} must be one device${not}; use a tag, or a list in an automation's triggers or steps`;
      if (Array.isArray(found) && path.at(-1) === "receiver")
        return `${name} must be one receiver${not}; write a step for each`;
      if (typeof found !== "string") return `${name} must be a string${not}; put it in quotes`;
      if ((schema.minLength ?? 0) > found.length) {
        return `${name} must have at least ${schema.minLength} characters`;
      }
      if (found.length > (schema.maxLength ?? found.length)) {
        return `${name} must have at most ${schema.maxLength} characters`;
      }
      const words = PATTERN_WORDS[schema.pattern ?? ""];
      if (words !== undefined) return `${name} must be ${words}${not}`;
      const isSecret = schema.secret !== undefined || path.some(isSecretKey);
      const cause = schema.pattern ? patternAdvice(schema.pattern, found, isSecret) : "has the wrong form";
      const value = isSecret ? "" : ` ${quoted(path, found)}`;
      return `${name}${value} ${cause}${schema.description ? ` (${schema.description})` : ""}`;
    }
  }
}

/** Takes passwordEnv, tokenEnv, passphraseEnv, proxyEnv and urlEnv from the environment. */
function withSecrets(config: Config, environment: Environment, places: Places, problems: Problem[]): Config {
  const take = (path: Path, name: string): string | undefined => {
    const keys = (valueAt(config, path) ?? {}) as Record<string, unknown>;
    const variable = keys[`${name}Env`];
    if (typeof variable !== "string") return undefined;
    const at = places.value([...path, `${name}Env`]);
    const section = dotted(path);
    if (keys[name] !== undefined)
      problems.push(problem(at, `${section} has ${name} and ${name}Env; keep one`));
    const value = secretIn(environment, variable);
    if (value !== undefined && value !== "") return value;
    // What is not written like the name of a variable may be the secret itself.
    const which = /^[A-Z_][A-Z_0-9]*$/.test(variable) ? variable : "that it names";
    problems.push(problem(at, `${section}.${name}Env: the environment variable ${which} is not set`));
    return undefined;
  };
  const filled = structuredClone(config);
  const sections: readonly Path[] = [
    ...["mqtt", "http", "cluster", ...Object.keys(FEATURE_SECTIONS)].flatMap((key) => [[key], [key, "tls"]]),
    ...config.alerts.receivers.map((_, index) => ["alerts", "receivers", index]),
  ];
  for (const path of sections)
    for (const name of ["password", "token", "passphrase", "proxy", "url"]) {
      const value = take(path, name);
      if (value !== undefined) Object.assign(Object(valueAt(filled, path)), { [name]: value });
    }
  const token = config.http.tokenEnv === undefined ? undefined : filled.http.token;
  if (token !== undefined && !/^\S+$/.test(token)) {
    problems.push(
      problem(places.value(["http", "tokenEnv"]), "http.tokenEnv: the token must not contain spaces"),
    );
  }
  if (token !== undefined && token.length < TOKEN_CHARS_MIN) {
    problems.push(
      problem(
        places.value(["http", "tokenEnv"]),
        `http.tokenEnv: the token must have at least ${TOKEN_CHARS_MIN} characters`,
      ),
    );
  }
  return filled;
}

// The schema and the value along a path.

interface SchemaNode {
  readonly type?: string;
  readonly anyOf?: readonly SchemaNode[];
  readonly secret?: string;
  readonly properties?: Readonly<Record<string, TSchema>>;
  readonly items?: TSchema;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly pattern?: string;
  readonly description?: string;
}

/** A key that the file may have. Throws CONFIG_INVALID. */
export function requireKey(path: Path): void {
  for (const [at, part] of path.entries()) {
    const parent = path.slice(0, at);
    const schema = schemaAt(parent);
    const isKnown = typeof part === "number" ? schema.items : schema.properties?.[part];
    if (isKnown === undefined)
      throw new TardigradeError("CONFIG_INVALID", unknownKey(parent, String(part), schema));
  }
}

/** Sections with their keys as the reference lists them. */
export function inOrder(value: unknown, path: Path = []): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  const found = value as Readonly<Record<string, unknown>>;
  const names = Object.keys(schemaAt(path).properties ?? {}).filter((name) => found[name] !== undefined);
  return Object.fromEntries(names.map((name) => [name, inOrder(found[name], [...path, name])]));
}

/** Whether the key holds a text, whatever it looks like. */
export function isText(path: Path): boolean {
  return schemaAt(path).type === "string";
}

function schemaAt(path: Path, root: TSchema = ConfigSchema): SchemaNode {
  let schema = root as SchemaNode;
  for (const part of path)
    schema = (schema.properties?.[part] ?? schema.items ?? schema.anyOf?.at(-1)?.items ?? {}) as SchemaNode;
  return schema;
}

/** A JSON pointer's parts. */
function pathOf(pointer: string): (string | number)[] {
  return pointer
    .split("/")
    .slice(1)
    .map((part) => part.replaceAll("~1", "/").replaceAll("~0", "~"))
    .map((part) => (/^[0-9]+$/.test(part) ? Number(part) : part));
}

// Words.

function quoted(path: Path, found: unknown, { secret }: SchemaNode = {}): string {
  if (found === null || found === undefined) return "empty";
  if (Array.isArray(found)) return "a list";
  if (typeof found === "object") return "a section";
  // A secret of the wrong type, or with a wrong character, is a secret still.
  if (secret !== undefined || path.some(isSecretKey))
    return typeof found === "string" ? "what is there" : `a ${typeof found}`;
  if (typeof found === "number" || typeof found === "boolean") return String(found);
  return JSON.stringify(shown(String(masked(dotted(path), found))));
}

function unique(problems: readonly Problem[]): Problem[] {
  return [...new Map(problems.map((it) => [`${it.position} ${it.message}`, it])).values()];
}

function failure(fileName: string, lines: LineCounter, problems: readonly Problem[]): TardigradeError {
  const sorted = [...problems].sort((a, b) => a.position - b.position);
  const told = sorted.slice(0, PROBLEMS_MAX).map(({ position, message }) => {
    if (position === NOWHERE) return `settings: ${message}`;
    const { line, col } = lines.linePos(position);
    return `${fileName}:${Math.max(line, 1)}:${Math.max(col, 1)}: ${message}`;
  });
  if (sorted.length > PROBLEMS_MAX) told.push(`and ${sorted.length - PROBLEMS_MAX} more`);
  const [first] = sorted;
  const code = sorted.every((it) => it.code === "AUTH_REQUIRED") ? "AUTH_REQUIRED" : "CONFIG_INVALID";
  const at = first === undefined || first.position === NOWHERE ? undefined : lines.linePos(first.position);
  return new TardigradeError(code, told.join("\n"), {
    context: {
      component: "config",
      ...(at && { file: fileName, line: Math.max(at.line, 1), column: Math.max(at.col, 1) }),
      problems: sorted.length,
    },
  });
}
