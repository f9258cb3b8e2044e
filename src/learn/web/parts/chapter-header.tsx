import { Link } from "@tanstack/react-router";
import { PATH } from "../../chapters/path";

interface ChapterHeaderProps {
  readonly id: string;
  readonly title: string;
  /** Number of completed steps. */
  readonly step: number;
  readonly steps: number;
}

/** Shows a chapter's part of the path, and how far the learner is. */
export function ChapterHeader({ id, title, step, steps }: ChapterHeaderProps) {
  const part = PATH.findIndex(({ stops }) => stops.some((stop) => stop.id === id));
  return (
    <p className="chapter-header" data-chapter={id}>
      {part < 0 ? null : <Link to="/learn">Part {part + 1}</Link>} <b>{title}</b>{" "}
      <span className="pips">
        {step < steps ? `Step ${step + 1} of ${steps}` : "Done"}
        {Array.from({ length: steps }, (_, at) => at).map((at) => (
          <i key={at} className={at < step ? "is-done" : ""} />
        ))}
      </span>
    </p>
  );
}
