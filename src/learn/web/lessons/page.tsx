import { Link, Navigate, useSearch } from "@tanstack/react-router";
import { type ReactNode, Suspense } from "react";
import { Loading } from "../../../console/web/ui/parts";
import { WAYS } from "../../chapters/ways";
import { dropRepeatedClick } from "../parts/single-click";
import { ChapterList, NextChapter } from "./chapter-list";
import { OtherWays } from "./way-list";
import { findWayTarget, simulatedPageUrl } from "./ways";
import "../styles/lessons.css";

/** Shows the lesson named in the URL, or the list of all lessons. */
export function Page() {
  const { way: id } = useSearch({ from: "/learn" });
  if (id === undefined) return <Contents title="How Kafka keeps a message safe" />;
  const Lesson = findWayTarget(id);
  if (Lesson !== null && "chapter" in Lesson) return <Navigate to="/" search={Lesson} replace />;
  const way = WAYS.find((each) => each.id === id);
  if (way === undefined || Lesson === null) return <Contents title={`There is no lesson called “${id}”.`} />;
  const { name, minutes } = way;
  const address = simulatedPageUrl(way);
  if (address !== null)
    return (
      <Contents title={`“${name}” needs simulated brokers.`}>
        Real brokers cannot be stopped at an exact moment. <a href={address}>Open a page with simulated brokers</a>.
      </Contents>
    );
  return (
    <div className="first" onClickCapture={dropRepeatedClick}>
      <div className="scene way" data-way={way.id}>
        <p className="way-name">
          <b>{name}</b> · {minutes === 1 ? "a minute" : `${minutes} minutes`}
        </p>
        <Suspense fallback={<Loading what={name} />}>
          <Lesson />
        </Suspense>
        <nav className="onwards" aria-label="The course" key={id}>
          <NextChapter />
          <OtherWays except={id} />
          <p className="ends">
            <Link to="/learn">All chapters</Link> <Link to="/">Back to the story</Link>
          </p>
        </nav>
      </div>
    </div>
  );
}

function Contents({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="first" onClickCapture={dropRepeatedClick}>
      <div className="scene way contents">
        <h1>{title}</h1>
        <p className="lede">{children ?? "Each chapter takes a few minutes. Play them in order, or begin anywhere."}</p>
        <NextChapter />
        <ChapterList />
        <OtherWays />
        <p className="ends">
          <Link to="/">Back to the story</Link> <Link to="/glossary">Glossary of Kafka's terms</Link>
        </p>
      </div>
    </div>
  );
}
