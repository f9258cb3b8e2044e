import { useSearch } from "@tanstack/react-router";
import { TopicList } from "../topics/list";
import { TopicPage } from "../topics/topic-page";
import { useStatus } from "../ui/status";

export function Page() {
  const { topic } = useSearch({ from: "/topics" });
  const readOnly = useStatus().data?.readOnly ?? false;
  return topic === undefined ? (
    <TopicList readOnly={readOnly} />
  ) : (
    <TopicPage key={topic} name={topic} readOnly={readOnly} />
  );
}
