/**
 * Variables that threads share, changed in transactions: several at once or not at all, without locks to put
 * in order. Take it when a rule spans more than one value, such as "the loads together stay below the fuse".
 *
 * ## Transactions
 *
 * One thread declares the variables and passes on their `handle`; the others `attach`. The body given to
 * `atomically` runs again when another thread changes what it read. So it is synchronous and has no effects
 * of its own: return what is to be done, and do it afterwards. A body that throws writes nothing.
 *
 * No body ever sees a broken state, not even one that will run again. `retry` sleeps until something that was
 * read has changed, and `orElse` tries another way first, both as in Haskell. Functions that take the
 * transaction compose into larger ones.
 *
 * ## Conflicts and crashes
 *
 * The design is NOrec, with the lock-free commit of OneFile: a thread that is killed in a commit holds up
 * nobody, since the next one finishes it. Without `abandonOnExit`, sleepers may notice that commit a second
 * late, and after 255 such deaths commits throw `SHARED_FULL`.
 *
 * A transaction that was set back eight times gets a turn, first come first served, so a long one gets past
 * many short ones. Other writers block meanwhile, up to `turnMs` for each turn: keep it above your longest
 * body.
 *
 * ## Limits
 *
 * Readers run in parallel, commits one after the other; declare unrelated variables apart. A number or
 * boolean takes one cell, a cloned value one for six bytes. There are up to 2^22 cells, of which a
 * transaction writes up to 8,192.
 */
export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export {
  attach,
  type Cloned,
  cloned,
  type SharedVariables,
  sharedVariables,
  type Transaction,
  type Variable,
} from "../concurrency/stm/variables.ts";
export type { WaitOptions } from "../concurrency/waiting.ts";
