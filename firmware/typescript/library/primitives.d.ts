/**
 * What the library is built on. The front end compiles the first group in place (primitives.ts). The others
 * are the functions of firmware/typescript-runtime with the same names, which describes them. A tag can name a file of
 * firmware/sdk instead, for a function that the SDK does not export to apps.
 */

/** Converts as an index argument is converted: the fraction is dropped, and NaN and undefined give 0. */
export declare function whole(value: unknown): number;
export declare function isArray(value: unknown): value is unknown[];
export declare function isTypedArray(value: unknown): boolean;
/** The caller must call the function even if this is false, because only a call infers its result. */
export declare function mayReturnPromise(callback: unknown): boolean;
/** Whether app.json declares the capability `storage`. */
export declare function hasStorage(): boolean;
/** Whether app.json declares the capability `sleep`. */
export declare function canSleep(): boolean;
/** Says that the app declares a value which a replacement board must get. */
export declare function useSettings(): void;
/** Whether any code of the app calls `useSettings`. The answer is a constant. */
export declare function hasSettings(): boolean;
/** Says that the app can power the board down. A call of `Sleep.powerDown()` or `powerDownFor()` does so by itself. */
export declare function usePowerDown(): void;
/** Whether the app can power the board down. The answer is a constant. */
export declare function powersDown(): boolean;
export declare function useDutyCycle(): void;
/** Whether any code of the app calls `useDutyCycle`. The answer is a constant. */
export declare function hasDutyCycle(): boolean;
/** Returns the object in a place where it survives a power-down, if the app has any (sdk/retained.ts). */
export declare function retainObject<T extends object>(object: T, kind: number, name: string): T;
/** Calls `visit` as a `for…in` loop would. The calls for an object literal are written out when the app is built. */
export declare function forEachField<Field, Context>(
  object: Readonly<Record<string, Field>>,
  visit: (key: string, field: Field, context: Context) => void,
  context?: Context,
): void;
/** Works like `forEachField`, and returns an object with the results under the same keys. */
export declare function mapFields<Field, Context>(
  object: Readonly<Record<string, Field>>,
  convert: (key: string, field: Field, context: Context) => unknown,
  context: Context,
): unknown;
/** Throws again what a `catch` has just caught, without creating an error that is still deferred. */
export declare function rethrow(): never;
/** The index must be below the length. The result is false for a hole. */
export declare function hasElement(array: readonly unknown[], index: number): boolean;
/** The array must have an element at the index. */
export declare function presentElement<T>(array: readonly T[], index: number): T;
/** The index must be below the length. */
export declare function setElement<T>(array: T[], index: number, value: T): void;
/** The range must lie inside the array, which must not be a typed one. */
export declare function fillElements<T>(array: T[], from: number, to: number, value: T): void;
/** Copies elements, including holes. The ranges may overlap, and must lie inside their arrays. */
export declare function copyElements(
  target: unknown[],
  at: number,
  source: unknown[],
  from: number,
  count: number,
): void;
/** Throws a RangeError if a string, an array or a typed array, whichever `model` is, cannot be so long. */
export declare function checkLength(model: unknown, length: number): void;
/** Throws a RangeError if an array cannot be so long. */
export declare function resize(array: unknown[], length: number): void;
/** The length must not be above the array's. */
export declare function truncate(array: unknown[], length: number): void;
/** The length must not be below the array's. The caller must set all new elements. */
export declare function lengthen(array: unknown[], length: number): void;
/** The index must be below the length. */
export declare function makeHole(array: unknown[], index: number): void;
export declare function findKey(keys: unknown[], key: unknown): Position;
/** Returns the array that has the keys from now on. The given one must not be used again. */
export declare function indexAfterInsertion<T>(keys: T[], at: number): T[];
/** Tells the front end that an array may have holes. */
export declare function noteHoles(array: unknown[]): void;
/** Creates an array of holes. */
export declare function createArray<T>(length: number): T[];
/** Creates an array or a typed array, whichever `model` is. Set all its elements, or call `noteHoles`. */
export declare function createLike<T>(model: readonly unknown[], length: number): T[];
/** Returns a view of a typed array. The range must lie inside it. */
export declare function createView<T>(array: T[], from: number, count: number): T[];
/**
 * Returns the typed array that holds the bytes of a view, or the array itself. The result counts as a
 * Uint8Array whatever it is, so it must not get into a place that holds other values.
 */
export declare function bufferOf(array: unknown): Uint8Array;
/** Returns a view of what `bufferOf` gave, with the element type of `model`. */
export declare function createViewOfBytes(
  model: unknown,
  bytes: Uint8Array,
  byteOffset: number,
  count: number,
): unknown;
export declare function byteOffsetOf(array: unknown): number;
export declare function bytesPerElement(array: unknown): number;
/** Returns the keys of an object that is not a dictionary. */
export declare function fixedKeys(object: unknown): string[];
/** Whether an error's class has fields beside `name`. The build knows the answer, and leaves out the other case. */
export declare function hasErrorFields(error: unknown): boolean;
/** Returns the keys of a built-in object such as `Math` or a class's prototype, or else undefined. */
export declare function hiddenKeys(object: unknown): string[] | undefined;
/** Whether a function or a built-in object has an own property that `Object.keys` leaves out. */
export declare function hasHiddenKey(object: unknown, key: string): boolean;
/** Reads an enumerable property. Unlike `object[key]`, it does not make every method a possible result. */
export declare function listedValue(object: unknown, key: string): unknown;
/** Returns the first in the list of the properties that were added to an object, or undefined. */
export declare function extensionOf(object: unknown): unknown;
/** Returns the state of an added property (properties.ts). */
export declare function addedStateOf(object: unknown, key: string | symbol): number;
/** Returns 1 if an added property has a getter, plus 2 if it has a setter. */
export declare function accessorKindOf(object: unknown, key: string): number;
/** Returns the prototype that the program has given an object, or undefined if it has its built-in one. */
export declare function prototypeOf(object: unknown): unknown;
/** Whether `prototype` is that of a class, and the object is an instance of that class. */
export declare function isClassPrototypeOf(prototype: unknown, object: unknown): boolean;
/** Whether the value is an object whose property `then` may be a function. A promise is not among them. */
export declare function mayBeThenable(value: unknown): boolean;
export declare function isFrozen(object: unknown): boolean;
/** Calls `valueOf` if the object has one of its own, and returns the object otherwise. */
export declare function callValueOf(object: unknown): unknown;
/** Calls `toString` if that is a function, and returns the object otherwise. */
export declare function callToString(object: unknown): unknown;
/** Returns the name of an object's class. For a class as a value, it returns "class" and its heading. */
export declare function kindNameOf(object: unknown): string;
export declare function descriptionOf(symbol: unknown): string | undefined;
/** Whether a symbol is from `Symbol.for`. */
export declare function isRegistered(symbol: symbol): boolean;
/** Returns the symbols that are keys of an object's own properties, other than the well-known ones. */
export declare function symbolsOf(object: unknown): symbol[];
/** Copies the enumerable properties that `symbolsOf` lists. */
export declare function copySymbols(target: unknown, source: unknown): void;
/** Returns the `WeakEntry` for a key, or undefined. */
export declare function weakEntryOf(owner: object, key: unknown): unknown;
/** Whether a value is an array with the properties of a match. */
export declare function isMatch(value: unknown): boolean;
/** The front end's imitations.ts explains these four. They are no code in an app that has no such value. */
export declare function isArguments(value: unknown): boolean;
export declare function isRealArray(value: unknown): boolean;
export declare function refuseArguments(value: unknown): void;
export declare function refuseImitation(value: unknown): void;
/** Throws if the value has a `valueOf` or a `toString` of the app. */
export declare function refuseConversion(value: unknown): void;
/** Whether such a value can have accessors of its own, or a setter of the app. The answer is a constant. */
export declare function mayHaveAccessors(value: unknown): boolean;
/** Whether the comparison surely has no effects, and never contradicts itself on these elements. The answer is a constant. */
export declare function isPlainOrder(list: unknown[], compare: unknown): boolean;
/** Notes that an error was created without a message, if the app can notice that. */
export declare function noteNoMessage(error: unknown): void;
/** Whether the app reads the message of such an error, and so needs Node's. The answer is a constant. */
export declare function readsMessages(name: "TypeError" | "RangeError" | "SyntaxError"): boolean;
/** Creates an empty array that has the properties `index`, `input` and `groups` of `details`. */
export declare function createMatch(details: object): (string | undefined)[];
/** Calls a function with `receiver` as its `this`. */
export declare function callOn(callee: unknown, receiver: unknown, key: string, value: unknown): unknown;
/** Returns the value of the last `throw` that was not deferred. */
export declare function thrownValue(): unknown;
/** Throws a TypeError where Node would go on. The message must be a literal. */
export declare function unsupported(message: string): never;
/** Works like `unsupported` if no value of this kind is supported. The build names the lines that pass one. */
export declare function unsupportedKind(value: unknown, message: string): never;
/** Continues the async function that has this frame. */
export declare function resume(frame: object): void;
/** Stops the app. No `catch` sees it. */
export declare function stop(message: string): never;
/** Tells the front end that jobs must be run after each callback. */
export declare function useJobs(): void;
/** Tells the front end that jobs must keep their context (promise.ts). */
export declare function useContexts(): void;
/** Whether any code of the app calls `useContexts`. The answer is a constant. */
export declare function hasContexts(): boolean;
/** Tells the front end that values may come from JSON, and so need not be of their declared types. */
export declare function useJson(): void;

/** An index, or -1. */
type Position = number;
/** A whole number from 0, which the runtime returns in a box. */
type Natural = number;

export declare function addWeakEntry(entry: object): void;
export declare function removeWeakEntry(entry: object): void;

export declare function reverseElements(array: unknown[]): void;
export declare function indexAfterRemoval(keys: unknown[]): void;

/** @allocates */
export declare function newString(length: u32): string;
export declare function codeUnitAt(text: string, index: u32): u16;
export declare function setCodeUnit(text: string, index: u32, unit: u32): void;
export declare function copyString(target: string, index: u32, piece: string): u16;
/** @allocates */
export declare function substring(text: string, from: u32, to: u32): string;
/** @allocates */
export declare function appendText(text: string, piece: string, isOwned: boolean): string;
export declare function findString(text: string, from: u32, piece: string): Position;
export declare function afterPlainJson(text: string, from: u32): u16;
export declare function isStringAt(text: string, index: u32, piece: string): boolean;

/** @allocates */
export declare function fixedText(value: f64, decimals: i32): string;
/** @allocates */
export declare function precisionText(value: f64, precision: i32): string;
/** @allocates */
export declare function exponentialText(value: f64, decimals: i32): string;
/** @allocates */
export declare function wholeNumberText(value: f64, radix: u32): string;
export declare function readDecimal(text: string, start: u32): f64;
export declare function readDigits(text: string, from: u32, radix: u32): Natural;
export declare function endOfNumber(): u16;
export declare function afterDigits(text: string, from: u32): u16;
export declare function digitOf(unit: u32): u8;
export declare function floatFromBits(high: u32, low: u32, bytes: u32): f64;
export declare function bitsOfFloat(value: f64, bytes: u32, isHigh: boolean): u32;

/** @allocates */
export declare function bigintOf(value: f64): bigint;
/** @allocates */
export declare function bigintText(value: bigint, radix: u32): string;
/** @allocates */
export declare function readBigint(text: string, from: u32, radix: u32): bigint;
export declare function bigintNumber(value: bigint): f64;
export declare function compareBigints(one: bigint, other: bigint): i32;
export declare function compareBigintToNumber(one: bigint, other: f64): f64;

export declare function byteCount(buffer: object): u16;
export declare function byteAt(buffer: object, index: u32): u8;
export declare function setByteAt(buffer: object, index: u32, value: u32): void;

export declare function isDeferred(): boolean;
export declare function isDeferredRangeError(): boolean;
export declare function deferredMessage(): string;
export declare function deferredKey(): string;
export declare function currentSite(): u32;
export declare function restoreSite(saved: u32): void;
export declare function writeLog(level: u32, text: string): void;
export declare function setAlarm(dueUs: f64, callback: () => void): void;
export declare function clearAlarm(): void;
/** @sdk outbox */
export declare function sendWithinByDefault(defaultMs: u32): void;
/** @sdk retained */
export declare function lastingUs(): u64;
/** @sdk announce */
export declare function announce(what: u32, value: u32): void;
/** @sdk storage */
export declare function readStored(name: string): f64;
/** @sdk shadow */
export declare function setShadowWatcher(callback: () => void): void;
/** @sdk shadow */
export declare function lastSlot(): i32;
/** @sdk state */
export declare function readLevel(slot: i32, isFinal: boolean): f64;
/** @sdk state-description */
export declare function reportLevel(slot: i32, level: f64, isOwn: boolean): i32;
/** @sdk state-description */
export declare function reportSwitch(slot: i32, bits: i32): boolean;
/** @sdk state-description */
export declare function labelMetric(index: i32, label: string): void;
/** @sdk state-description */
export declare function labelCommand(index: i32, label: string): void;
/** @sdk command */
export declare function runningCommand(): i32;
/** @sdk updates */
export declare function countRun(change: i32): void;
/** @sdk app-data */
export declare function sendAppData(bytes: object, length: u32): i32;
/** @sdk app-data */
export declare function setAppDataListener(callback: () => void): void;
/** @sdk app-data */
export declare function readAppData(into: object): i32;
/** @sdk unsaved-setting */
export declare function beginUnsaved(name: string, code: i32): void;
/** @sdk unsaved-setting */
export declare function addUnsaved(letter: u32, value: object, length: u32): void;
/** @sdk unsaved-setting */
export declare function sendUnsaved(): void;
/** @sdk plain-output */
export declare function announceOutput(pin: u32): void;
/** @sdk plain-output */
export declare function drivePin(pin: u32, isHigh: boolean, isFirst: boolean): i32;
/** @sdk sleep */
export declare function beginCycle(): i32;
/** @sdk sleep */
export declare function sleepInCycle(sleep: object, ms: u32, connectEveryMs: u32, ending: u32): void;
/** @sdk total-exchange */
export declare function offerTotal(
  number: object,
  name: string,
  unit: string,
  initial: f64,
  slope: f64,
  zero: f64,
): i32;
/** @sdk total-exchange */
export declare function noteTotalUse(handle: i32, use: u32): void;
/** @sdk app-data */
export declare function setFactWord(word: u32, value: u32): void;
/** @sdk app-data */
export declare function setFactBit(bit: u32, isSet: boolean): void;
export declare function reportMissedCalls(count: u32): void;
/** @collects */
export declare function collectIfAllocated(): void;
export declare function heapPeakBytes(): i32;
export declare function heapSizeBytes(): i32;
/** @sdk local-time */
export declare function systemOriginMs(): f64;
/** @sdk local-time */
export declare function appOriginMs(): f64;
/** @sdk local-time */
export declare function keepOrigin(originMs: f64): void;
/** @sdk group/member */
export declare function openMember(group: u32, size: u32, number: u32, onChange: () => void): void;
/** @sdk group/member */
export declare function groupSummary(): i32;
/** @sdk group/member */
export declare function groupRoles(): i32;
/** @sdk group/member */
export declare function groupOrigin(): i32;
/** @sdk group/member */
export declare function serveWhenStranded(): void;
/** @setup @sdk group/line */
export declare function openLine(uart: object, enablePin: i32): void;
/** @setup @sdk group/topic-line */
export declare function openTopicLine(topic: string): i32;
/** @sdk group/roster */
export declare function leaveGroup(): void;
/** @sdk group/duty */
export declare function offerDuty(isReady: boolean): void;
/** @sdk group/duty */
export declare function handOverDuty(): boolean;
/** @sdk group/duty */
export declare function noteDecision(isWaiting: boolean): void;
/** @sdk group/duty */
export declare function putOffDuty(ms: u32): void;
/** @sdk group/values */
export declare function declareShared(digest: u32): boolean;
/** @sdk group/values */
export declare function readShared(digest: u32, initial: f64): f64;
/** @sdk group/request */
export declare function openRequest(kind: u32, digest: u32, value: f64): void;
/** @sdk group/request */
export declare function openBatch(first: i32): boolean;
/** @sdk group/budget */
export declare function spentChanges(): i32;
/** @sdk group/ledger */
export declare function openPart(digest: u32): i32;
/** @sdk group/ledger */
export declare function addToPart(index: u32, amount: f64): void;
/** @sdk group/ledger */
export declare function unconfirmedAmount(index: u32): f64;
/** @sdk group/ledger */
export declare function markDue(): void;
/** @sdk group/ledger */
export declare function hasDue(): boolean;
/** @sdk group/ledger */
export declare function isBatchOpen(): boolean;
/** @sdk group/ledger */
export declare function saveLedger(): i32;
/** @sdk group/readings */
export declare function declareReading(digest: u32): i32;
/** @sdk group/readings */
export declare function recordReading(index: u32, value: f64): void;
/** @sdk group/readings */
export declare function readingValue(index: u32, number: u32): f64;
/** @sdk group/readings */
export declare function readingAgeMs(index: u32, number: u32): f64;
/** @sdk saved-notes */
export declare function runningRelease(): f64;
/** @sdk saved-notes */
export declare function reportUnfit(name: string): void;
/** @sdk saved-notes */
export declare function assumeUnit(unit: string, low: f64, high: f64): void;
/** @sdk saved-notes */
export declare function factorFromFlash(name: string, unit: string, low: f64, high: f64, isOwn: boolean): f64;
/** @sdk saved-notes */
export declare function lastShift(): f64;
/** @sdk saved-notes */
export declare function forgetUnit(name: string): void;
/** @sdk saved-notes */
export declare function wasConverted(name: string): boolean;
/** @sdk saved-notes */
export declare function namesTemperature(): boolean;
/** @sdk saved-notes */
export declare function notedNumber(name: string, sign: u32): f64;
/** @sdk saved-notes */
export declare function noteNumber(name: string, sign: u32, value: f64): void;
/** @sdk saved-notes */
export declare function writePrevious(name: string, bytes: object, length: u32): i32;
/** @sdk saved-notes */
export declare function readPrevious(name: string, into: object, capacity: u32): i32;
/** @sdk saved-notes */
export declare function announceObject(what: u32, address: object | string): void;
/** @sdk saved-notes */
export declare function announceNumber(what: u32, value: f64): void;
