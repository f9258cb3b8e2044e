import { useHoldfastCommand } from "../../../console/web/ui/equivalent";
import { useStatus } from "../../../console/web/ui/status";

/**
 * Returns a function that builds a command line for the learner's terminal. It always names the page's cluster, because
 * the terminal may have chosen another one.
 */
export function useLessonCommand(): (...words: string[]) => string {
  const status = useStatus().data;
  const withLogin = useHoldfastCommand();
  const withoutLogin = useHoldfastCommand(false);
  const cluster = status === undefined ? [] : ["--bootstrap-server", status.bootstrapServers];
  return (...words) => {
    if (words[0] === "fault") return withoutLogin([...words, ...cluster]);
    // `withLogin` itself names any cluster but that of `holdfast up`.
    return withLogin(status?.processes.length === 0 ? words : [...words, ...cluster]);
  };
}
