/** Gives a stopped app another try, for the command restart-app and for a sleeper. */
import { backlogOpen } from "./flash/backlog";
import { backlogEndClosure } from "./flash-area";
import { hasApp } from "./program";
import { recordingOpen } from "./recording";
import { appRestart } from "./supervisor";

/** Call it after appRelease(). If opening the backlog crashes the board, the next boot leaves it closed again. */
export function appRetry(): void {
  if (backlogEndClosure()) {
    backlogOpen();
    if (hasApp()) recordingOpen();
  }
  appRestart();
}
