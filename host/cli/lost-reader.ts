/**
 * A reader such as `head` can leave before a command has finished, and a file that takes its output can fill the disk.
 * Ending the process then could leave a change half made. So the command does all of its work, and only its output is
 * lost. A command that runs until it is stopped, such as `tardi logs --follow`, stops as it does at SIGTERM.
 */
import { askCommandToStop } from "../server/process/first-process.ts";
import { printError } from "../terminal/output.ts";

/** The exit code of a program that the signal SIGPIPE has ended. */
const READER_GONE = 141;

export function outliveReaders(): void {
  let exitCode: number | undefined;
  let isStopping = false;
  for (const stream of [process.stdout, process.stderr])
    stream.on("error", (error: NodeJS.ErrnoException) => {
      const isGone = error.code === "EPIPE";
      if (!isGone && exitCode !== 1 && stream === process.stdout) printError(error, false);
      isStopping ||= askCommandToStop();
      exitCode = !isGone || exitCode === 1 ? 1 : isStopping ? 0 : READER_GONE;
    });
  process.on("exit", () => {
    process.exitCode ||= exitCode;
  });
}
