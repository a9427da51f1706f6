/**
 * JavaScript's library for apps in TypeScript. It is written in TypeScript itself, and is compiled with each
 * app, which gets only the parts that it uses.
 *
 * The front end finds things here by name. The global `Map` is the class `MapObject`, and `parseFloat` is the
 * function of that name. A class such as `StringObject` is never instantiated: it holds the methods of
 * strings, and the static members of `String`. Its static `call` stands for `String(x)`, and `construct` for
 * `new`. A method with a digit at its end, such as `splice1`, is used for calls with that many arguments.
 * A function such as `setTimeoutWithMore` is used for calls with more arguments than `setTimeout` declares.
 *
 * An app can pass anything for any parameter. One that is declared as a number or a boolean arrives
 * unchecked, so convert it before you compare or keep it. One that is declared as a function is checked.
 * Only a function that is tagged `@exact` can run a getter or a conversion of the app (the front end's implicit-calls.ts).
 */
export * from "./array.ts";
export * from "./array-buffer.ts";
export * from "./array-like.ts";
export * from "./clone.ts";
export * from "./collections.ts";
export * from "./console.ts";
export * from "./data-view.ts";
export * from "./date.ts";
export * from "./errors.ts";
export * from "./generator.ts";
export * from "./iterators.ts";
export * from "./json-parse.ts";
export * from "./json-stringify.ts";
export * from "./number.ts";
export * from "./object.ts";
export * from "./operators.ts";
export * from "./promise.ts";
export * from "./properties.ts";
export * from "./regexp.ts";
export * from "./sequence-keys.ts";
export * from "./string.ts";
export * from "./symbol.ts";
export * from "./text-encoding.ts";
export * from "./timers.ts";
export * from "./weak-collections.ts";
