/**
 * Entry of the build behind transactional memory, channels and tasks. The rule of assembly/shared.ts holds;
 * it is a module apart so that tardigrade-core need not carry it.
 */
export { eventAnnounce, eventLeave, eventWake } from "./event";
export {
  schedulerBytes,
  schedulerFindNews,
  schedulerHasWork,
  schedulerInit,
  schedulerRecover,
  schedulerTakeNews,
  taskCancel,
  taskFinish,
  taskIsCancelled,
  taskPriority,
  taskProgress,
  taskRelease,
  taskReport,
  taskState,
  taskSubmit,
  taskTake,
  taskUses,
} from "./scheduler";
export {
  stmAbandon,
  stmBytes,
  stmCommit,
  stmEndTurn,
  stmInit,
  stmIsReserved,
  stmLog,
  stmRead,
  stmServing,
  stmSnapshot,
  stmTakeLog,
  stmTicket,
} from "./stm";
