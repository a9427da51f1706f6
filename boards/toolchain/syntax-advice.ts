/**
 * Advice on TypeScript syntax that AssemblyScript does not have. Its parser says what it expected
 * ("Identifier expected"), which tells nobody that the language has no destructuring: what was written is
 * recognised at the place it points at.
 */

export interface Place {
  readonly message: string;
  /** The line up to the place, and from there on. */
  readonly before: string;
  readonly rest: string;
}

interface Row {
  readonly when: (place: Place) => boolean;
  /** `$1` and so on are the groups of `words`, found in the line. */
  readonly words?: RegExp;
  readonly advice: string;
}

const says = (pattern: RegExp) => (place: Place) => pattern.test(place.message);
const at = (before: RegExp, rest: RegExp) => (place: Place) =>
  before.test(place.before) && rest.test(place.rest);
const ANY = /^/;
const FIELD = /^(?:(?:private|protected|public|static|readonly)\s+)*\w+\s*=[^=>]/;
const CLASS = "Declare a class with a value for each field: class Point { x: f64 = 0; y: f64 = 0; }";
const LOOP = "Count instead: for (let i = 0; i < list.length; i += 1) { const item = list[i]; }";
const CALLER =
  "A method cannot be passed without its object. Write a top-level function that calls it, function tick(): void { pump.tick(); }, and pass that.";

const ROWS: readonly Row[] = [
  {
    when: at(/\?$/, /^\./),
    advice: "There is no `?.`. Ask first: if (sensor != null) { … sensor.value … }",
  },
  {
    when: at(/\?$/, /^\?/),
    advice:
      "There is no `??`. Write a condition: value != null ? value : other; for a missing number isNaN(value) ? other : value",
  },
  {
    when: at(ANY, /^\{\s*\.\.\./),
    advice: `There is no spread. ${CLASS}, and set the fields one by one.`,
  },
  {
    when: at(ANY, /^(const|let|var)\s*\{/),
    words: /\{\s*(\w+)[^}]*\}\s*=\s*([\w.]+)/,
    advice: "There is no destructuring. Take each field by its name: const $1 = $2.$1;",
  },
  {
    when: at(ANY, /^(const|let|var)\s*\[/),
    words: /\[\s*(\w+)[^\]]*\]\s*=\s*([\w.]+)?/,
    advice: "There is no destructuring. Take each element by its index: const $1 = list[0];",
  },
  {
    when: (place) => /Identifier expected/.test(place.message) && /^[(,]?\s*[{[]/.test(place.rest),
    advice: "A parameter has one name and a type, (args: Args); take its fields inside the function.",
  },
  { when: at(/for\s*\((const|let|var)\s+$/, /^\w+\s+(in|of)\b/), advice: LOOP },
  { when: says(/Iterators/), advice: LOOP },
  {
    when: at(/function$/, /^\s*\*/),
    advice:
      "There are no generators. Keep the state in top-level variables, and continue from it in an every() callback.",
  },
  {
    when: at(ANY, /^#\w/),
    words: /#(\w+)/,
    advice: "Write `private $1` instead of `#$1`.",
  },
  {
    when: (place) => /Type expected/.test(place.message) && FIELD.test(place.before + place.rest),
    words: /(\w+)\s*=\s*([^;]*[^;\s])/,
    advice: "A field needs its type: write `$1: f64 = $2`, or i32, bool, string or a class in place of f64.",
  },
  {
    when: (place) => /Type expected/.test(place.message) && /^\{/.test(place.rest),
    advice: `A type that is written in place is not known here. ${CLASS}`,
  },
  {
    when: (place) => /Type expected/.test(place.message) && /^\[/.test(place.rest),
    advice: "There are no tuples. Use a class with named fields, or StaticArray<f64> where all are numbers.",
  },
  {
    when: (place) =>
      /Type expected/.test(place.message) && /^(keyof|typeof|infer|readonly|unique)\b/.test(place.rest),
    advice: "Types are not computed here: name the type itself, f64, i32, bool, string or a class.",
  },
  {
    when: (place) => /Type expected/.test(place.message) && /\)\s*$/.test(place.before),
    advice: "Say what the function returns, void for nothing: function tick(): void { … }",
  },
  {
    when: (place) => /Type expected/.test(place.message) && /^\s*\{/.test(place.rest),
    advice: "Say what the function returns, void for nothing: function tick(): void { … }",
  },
  {
    when: (place) => /Type expected/.test(place.message) && /[(,]\s*\w+\s*$/.test(place.before),
    words: /[(,]\s*(\w+)\s*[,)=]/,
    advice: "A parameter needs its type: $1: f64 (or i32, bool, string, Args).",
  },
  {
    when: (place) => /Type argument expected/.test(place.message) && /\bnew \w+$/.test(place.before),
    words: /new (\w+)/,
    advice: "Say the types, and fill it line by line: new $1<string, f64>(), then .set(key, value).",
  },
  {
    when: (place) => /Type argument expected/.test(place.message),
    words: /\.(\w+)\(/,
    advice: "Say the type of the result before the parenthesis: list.$1<f64>(…)",
  },
  {
    when: at(ANY, /^satisfies\b/),
    advice: "Leave `satisfies` out; give the variable its type: const limit: f64 = 1",
  },
  { when: says(/Const assertion/), advice: "Leave `as const` out; a top-level const does not change." },
  {
    when: at(/import\s*(\{[^}]*)?$/, /^type\b/),
    advice: 'Leave the word `type` out: import { Args } from "tardigrade/firmware";',
  },
  { when: at(/\d$/, /^n\b/), advice: "Whole numbers of 64 bits are i64 or u64: const count: i64 = 10" },
  {
    when: says(/hidden classes/),
    advice: `An interface takes no object literal. ${CLASS}, then const point = new Point(); point.x = 1;`,
  },
  {
    when: says(/Property '(toFixed|toPrecision|toLocaleString|toExponential)'/),
    advice:
      'Decimals are an argument where a number is written: line("at ").number(value, 1).text(" Cel").info()',
  },
  {
    when: says(/Cannot find name 'JSON'/),
    advice:
      "A device writes no JSON; the gateway does. Send metric(…).record(value), eventWith(name, value) or a shadow's report(value).",
  },
  {
    when: (place) =>
      /Spread/.test(place.message) ||
      (/^Expected \d+ arguments/.test(place.message) && /\.\.\./.test(place.rest)),
    advice: "There is no spread. Copy the elements in a loop, or name each argument.",
  },
  { when: says(/Optional properties/), advice: "Give the field a value that means none: x: f64 = NaN" },
  {
    when: says(/cannot be nullable/),
    advice: "Only objects can be null. NaN serves for a missing number: let last: f64 = NaN",
  },
  {
    when: says(/Regular expressions/),
    advice:
      "Regular expressions are not available on a device. Compare characters yourself, or match the pattern on the gateway.",
  },
  {
    when: at(ANY, /^Number\(/),
    advice: "Number() is not here. Text becomes a number by parseFloat(text), another size by f64(count).",
  },
  { when: says(/Property '(bind|call|apply)'/), advice: CALLER },
  { when: says(/Type '\(this: .*is not assignable to type '\(/), advice: CALLER },
  {
    when: says(/Type '\(.*\) => .*' is not assignable to type '[iuf]\d+'/),
    advice:
      "A number is expected here, but a function is given. Check the order of the arguments: every(1000, tick) has the period first.",
  },
  {
    when: says(/Type '.*' is not assignable to type '\(.*\) => .*'/),
    words: /$/,
    advice:
      "The function that you pass must have exactly these parameter and return types; a function that returns nothing is void.",
  },
  {
    when: says(/~lib\/string\/String' is not assignable to type 'i32'/),
    advice: "A text does not become a number. Members of an enum are whole numbers: enum Mode { Off, On }",
  },
  {
    when: says(/is not assignable to type '~lib\/string\/String/),
    advice: 'Text and number do not add up here. Write line("count ").number(count, 0).info()',
  },
  {
    when: says(/Index signature is missing/),
    advice: "Fields are not looked up by a text: write point.x, or keep numbers in a StaticArray<f64>.",
  },
  {
    when: says(/Property '\w+' does not exist on type '.*sdk\/command\/Args'/),
    words: /(?:args|\w+)\.(\w+)/,
    advice:
      'Ask for an argument by name, with the value that counts when it is absent: args.number("seconds", 10)',
  },
];

/** What people know from Arduino boards and from browsers, by name. */
const KNOWN_ELSEWHERE: Readonly<Record<string, string>> = {
  delay:
    "Nothing waits on a device: return, and go on in a callback of after(ms, callback) or every(periodMs, callback).",
  delayMicroseconds: 'Write waitMicroseconds(us), and import it from "tardigrade/firmware".',
  digitalWrite: "Pins are objects: const led = new Output(25); led.write(true);",
  digitalRead: "Pins are objects: const button = new Input(3, PULL_UP); then button.read()",
  analogRead: "Channels are objects: const probe = new Analog(0); then probe.scaled(0, 100)",
  pinMode: "A pin gets its mode where it is made: new Output(25), new Input(3, PULL_UP), new Analog(0)",
  millis: "Use now(): microseconds since boot.",
  Wire: "A bus is an object: const bus = new I2c(16, 17); then bus.readRegister(address, register)",
  Serial: 'Write a line of the log: line("ready").info()',
};
const SAME_AS: Readonly<Record<string, string>> = {
  sleep: "delay",
  wait: "delay",
  analogWrite: "digitalWrite",
  micros: "millis",
  print: "Serial",
  println: "Serial",
};

/** Advice for an unknown name; `exported` is what an app can import. */
export function nameAdvice(name: string, exported: readonly string[]): string {
  const elsewhere = KNOWN_ELSEWHERE[SAME_AS[name] ?? name];
  if (elsewhere !== undefined) return elsewhere;
  if (exported.includes(name)) return `Import it: import { ${name} } from "tardigrade/firmware";`;
  return 'Check that the name is spelt as in its declaration. The board\'s functions must be imported, as in import { every, line } from "tardigrade/firmware"; docs/reference/firmware.md lists them.';
}

/** What to write instead; undefined for what is none of these. */
export function syntaxAdvice(place: Place): string | undefined {
  const row = ROWS.find(({ when }) => when(place));
  if (row === undefined) return undefined;
  const found = row.words?.exec(place.rest) ?? row.words?.exec(place.before + place.rest);
  return row.advice.replaceAll(/\$(\d)/g, (_, group: string) => found?.[Number(group)] ?? "name");
}
