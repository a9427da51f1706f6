/** The banners of the page of `tardi dev --web`: what is wrong with the build, and with the app on each board. */
import { useState } from "preact/hooks";
import type { AppView, BoardView, DevState } from "../../develop/web/types.ts";
import { useAction } from "../action.ts";
import { Failure } from "./controls.tsx";
import type { Act } from "./exchange.ts";

export function Problems({ state, act }: { readonly state: DevState; readonly act: Act }) {
  const { error, warnings, board, app, group } = state;
  return (
    <>
      {error && (
        <div class="banner">
          <span>
            <strong>The build has failed.</strong>{" "}
            {(board ?? group) && "The previous build is still running."}
            <pre>{error}</pre>
          </span>
        </div>
      )}
      {board && app && <AppProblems subject="The app" app={app} board={board} act={act} />}
      {group?.members.map(
        ({ number, ...member }) =>
          member.app && (
            <AppProblems
              key={number}
              subject={`The app on board ${number}`}
              app={member.app}
              board={member.board}
              act={(action) => act({ ...action, board: number })}
            />
          ),
      )}
      {warnings.map((text) => (
        <Notice key={text} title="Warning:" text={text} />
      ))}
    </>
  );
}

interface AppProblemsProps {
  readonly subject: string;
  readonly app: AppView;
  readonly board: BoardView;
  readonly act: Act;
}

function AppProblems({ subject, app: { stopped, trap, problem }, board, act }: AppProblemsProps) {
  return (
    <>
      {stopped && board.isPowered && board.isLinked ? (
        <Stopped subject={subject} text={trap ? `${stopped} Its last error: ${trap}` : stopped} act={act} />
      ) : (
        trap && <Notice title={`${subject} had a runtime error:`} text={trap} isError />
      )}
      {problem && <Notice title={`${subject} has logged:`} text={problem} />}
    </>
  );
}

function Stopped({
  subject,
  text,
  act,
}: {
  readonly subject: string;
  readonly text: string;
  readonly act: Act;
}) {
  const { failure, run } = useAction();
  return (
    <div class="banner">
      <span>
        <strong>{subject} is stopped.</strong> {text}
      </span>
      <button type="button" onClick={() => run(() => act({ kind: "command", line: "restart-app" }))}>
        Restart the app
      </button>
      <Failure text={failure} />
    </div>
  );
}

/** A hidden notice comes back when its text changes. */
function Notice({
  title,
  text,
  isError = false,
}: {
  readonly title: string;
  readonly text: string;
  readonly isError?: boolean;
}) {
  const [hidden, hide] = useState<string>();
  return hidden === text ? null : (
    <div class={isError ? "banner" : "banner warning"}>
      <span>
        <strong>{title}</strong> {text}
      </span>
      <button type="button" onClick={() => hide(text)}>
        Hide
      </button>
    </div>
  );
}
