/**
 * `tardigrade/stm`: variables that threads share and change in atomic transactions. The algorithm is NOrec,
 * with the lock-free commit of OneFile. The guide is docs/library/stm.md.
 */
export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { WaitOptions } from "../concurrency/waiting.ts";
export {
  attach,
  type Cloned,
  cloned,
  type SharedVariables,
  sharedVariables,
  type Transaction,
  type Variable,
} from "../library/stm/variables.ts";
