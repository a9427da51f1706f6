/**
 * Advice on TypeScript syntax that AssemblyScript does not have. AssemblyScript's parser says only what it
 * expected, such as "Identifier expected". The rows here recognize what was written at the place of the
 * error, and say what to write instead.
 */

export interface Place {
  readonly message: string;
  /** `before` is the line up to the place of the error, and `rest` is the remainder of that line. */
  readonly before: string;
  readonly rest: string;
}

interface Row {
  readonly when: (place: Place) => boolean;
  /** This is matched against the line. Its groups replace `$1` and so on in the advice. */
  readonly words?: RegExp;
  readonly advice: string;
}

const says = (pattern: RegExp) => (place: Place) => pattern.test(place.message);
const at = (before: RegExp, rest: RegExp) => (place: Place) =>
  before.test(place.before) && rest.test(place.rest);
const ANY = /^/;
const FIELD = /^(?:(?:private|protected|public|static|readonly)\s+)*\w+\s*=[^=>]/;
const CLASS = "Declare a class with a value for each field: class Point { x: f64 = 0; y: f64 = 0; }";
const LOOP =
  "Write a loop with an index instead: for (let i = 0; i < list.length; i += 1) { const item = list[i]; }";
const RESULT =
  "A function needs a return type, which is void if it returns nothing: function tick(): void { … }";
const CALLER =
  "A method cannot be passed without its object. Write a top-level function that calls it, function tick(): void { pump.tick(); }, and pass that.";

const ROWS: readonly Row[] = [
  {
    when: at(/\?$/, /^\./),
    advice:
      "There is no `?.` in AssemblyScript. Test for null first: if (sensor != null) { … sensor.value … }",
  },
  {
    when: at(/\?$/, /^\?/),
    advice:
      "There is no `??` in AssemblyScript. Write `value != null ? value : other`, or `isNaN(value) ? other : value` for a number.",
  },
  {
    when: at(ANY, /^\{\s*\.\.\./),
    advice: `There is no spread in AssemblyScript, so set the fields one by one. ${CLASS}`,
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
    advice:
      "A parameter cannot be destructured. Give it a name and a type, as in (args: Args), and read its fields inside the function.",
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
    advice: `AssemblyScript has no object types. ${CLASS}`,
  },
  {
    when: (place) => /Type expected/.test(place.message) && /^\[/.test(place.rest),
    advice:
      "There are no tuples. Use a class with named fields, or a StaticArray<f64> if all elements are numbers.",
  },
  {
    when: (place) =>
      /Type expected/.test(place.message) && /^(keyof|typeof|infer|readonly|unique)\b/.test(place.rest),
    advice:
      "AssemblyScript cannot compute types. Name the type itself, such as f64, i32, bool, string or a class.",
  },
  {
    when: (place) => /Type expected/.test(place.message) && /\)\s*$/.test(place.before),
    advice: RESULT,
  },
  {
    when: (place) => /Type expected/.test(place.message) && /^\s*\{/.test(place.rest),
    advice: RESULT,
  },
  {
    when: (place) => /Type expected/.test(place.message) && /[(,]\s*\w+\s*$/.test(place.before),
    words: /[(,]\s*(\w+)\s*[,)=]/,
    advice: "A parameter needs its type. Write `$1: f64`, or i32, bool, string or Args in place of f64.",
  },
  {
    when: (place) => /Type argument expected/.test(place.message) && /\bnew \w+$/.test(place.before),
    words: /new (\w+)/,
    advice:
      "Write the type arguments, as in new $1<string, f64>(). Then add each entry with .set(key, value).",
  },
  {
    when: (place) => /Type argument expected/.test(place.message),
    words: /\.(\w+)\(/,
    advice: "Write the type of the result before the parenthesis: list.$1<f64>(…)",
  },
  {
    when: at(ANY, /^satisfies\b/),
    advice: "Remove `satisfies`, and give the variable a type: const limit: f64 = 1",
  },
  { when: says(/Const assertion/), advice: "Remove `as const`, which AssemblyScript does not have." },
  {
    when: at(/import\s*(\{[^}]*)?$/, /^type\b/),
    advice: 'Remove the word `type`: import { Args } from "tardigrade/firmware";',
  },
  {
    when: at(/\d$/, /^n\b/),
    advice: "There is no bigint in AssemblyScript. Use i64 or u64: const count: i64 = 10",
  },
  {
    when: says(/hidden classes/),
    advice: `An object literal cannot have the type of an interface. ${CLASS} Then write const point = new Point(); point.x = 1;`,
  },
  {
    when: says(/Property '(toFixed|toPrecision|toLocaleString|toExponential)'/),
    advice:
      'Pass the number of decimals to the call that writes the number: line("at ").number(value, 1).text(" Cel").info()',
  },
  {
    when: says(/Cannot find name 'JSON'/),
    advice:
      "There is no JSON in AssemblyScript. The gateway converts to JSON what you send with metric(…).record(value), eventWith(name, value) or a shadow's report(value).",
  },
  {
    when: (place) =>
      /Spread/.test(place.message) ||
      (/^Expected \d+ arguments/.test(place.message) && /\.\.\./.test(place.rest)),
    advice: "There is no spread. Copy the elements in a loop, or name each argument.",
  },
  {
    when: says(/Optional properties/),
    advice: "A field cannot be optional. Give it a value that stands for a missing one: x: f64 = NaN",
  },
  {
    when: says(/cannot be nullable/),
    advice: "Only objects can be null. Use NaN for a missing number: let last: f64 = NaN",
  },
  {
    when: says(/Regular expressions/),
    advice:
      "Regular expressions are not available on a device. Compare characters yourself, or match the pattern on the gateway.",
  },
  {
    when: at(ANY, /^Number\(/),
    advice:
      "There is no Number() in AssemblyScript. Convert a string with parseFloat(text), and another type of number with f64(count).",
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
      "The function that you pass must have exactly these parameter and return types. A function that returns nothing has the return type void.",
  },
  {
    when: says(/~lib\/string\/String' is not assignable to type 'i32'/),
    advice:
      "A string cannot be used as a number. The members of an enum must be integers: enum Mode { Off, On }",
  },
  {
    when: says(/is not assignable to type '~lib\/string\/String/),
    advice: 'AssemblyScript cannot add a number to a string. Write line("count ").number(count, 0).info()',
  },
  {
    when: says(/Index signature is missing/),
    advice:
      "A field cannot be looked up by a string. Write point.x, or keep the numbers in a StaticArray<f64>.",
  },
  {
    when: says(/Property '\w+' does not exist on type '.*sdk\/command\/Args'/),
    words: /(?:args|\w+)\.(\w+)/,
    advice:
      'Read an argument by its name, and give a default value for when it is absent: args.number("seconds", 10)',
  },
];

/** Advice for the names that people know from Arduino boards. */
const KNOWN_ELSEWHERE: Readonly<Record<string, string>> = {
  delay:
    "An app in AssemblyScript cannot wait. Return, and continue in a callback of after(ms, callback) or every(periodMs, callback).",
  delayMicroseconds: 'Write waitMicroseconds(us), and import it from "tardigrade/firmware".',
  digitalWrite: "Create an object for the pin: const led = new Output(25); led.write(true);",
  digitalRead:
    "Create an object for the pin, as in const button = new Input(3, PULL_UP). Then call button.read().",
  analogRead:
    "Create an object for the channel, as in const probe = new Analog(0). Then call probe.scaled(0, 100).",
  pinMode:
    "A pin gets its mode when you create its object: new Output(25), new Input(3, PULL_UP) or new Analog(0)",
  millis: "Use now(), which returns the microseconds since boot.",
  Wire: "Create an object for the bus, as in const bus = new I2c(16, 17). Then call bus.readRegister(address, register).",
  Serial: 'Write a line to the log: line("ready").info()',
};
const SAME_AS: Readonly<Record<string, string>> = {
  sleep: "delay",
  wait: "delay",
  analogWrite: "digitalWrite",
  micros: "millis",
  print: "Serial",
  println: "Serial",
};

/** Returns advice for an unknown name. `exported` lists the names that an app can import. */
export function nameAdvice(name: string, exported: readonly string[]): string {
  const elsewhere = KNOWN_ELSEWHERE[SAME_AS[name] ?? name];
  if (elsewhere !== undefined) return elsewhere;
  if (exported.includes(name)) return `Import it: import { ${name} } from "tardigrade/firmware";`;
  return 'Check that the name is spelt as in its declaration. The board\'s functions must be imported, as in import { every, line } from "tardigrade/firmware". They are listed in docs/reference/firmware.md.';
}

/** Returns what to write instead, or undefined if no row matches. */
export function syntaxAdvice(place: Place): string | undefined {
  const row = ROWS.find(({ when }) => when(place));
  if (row === undefined) return undefined;
  const found = row.words?.exec(place.rest) ?? row.words?.exec(place.before + place.rest);
  return row.advice.replaceAll(/\$(\d)/g, (_, group: string) => found?.[Number(group)] ?? "name");
}
