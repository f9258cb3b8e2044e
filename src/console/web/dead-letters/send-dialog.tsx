import { keepPreviousData, type UseQueryResult, useQuery } from "@tanstack/react-query";
import { type ReactNode, useEffect, useMemo, useRef, useState } from "react";
import { isLedger } from "../../../admin/dead-letters/ledger-names";
import {
  CONTENT_SOURCES,
  type ContentSource,
  NEW_READERS_ADVICE,
  OVERWRITE_ADVICE,
  type ResendReport,
  reportLines,
} from "../../../admin/dead-letters/reports";
import type { LetterSelection } from "../../dead-letter-shapes";
import type { Topic } from "../../shapes";
import { isRepeatedInput } from "../changes/repeated-input";
import { TopicField } from "../messages/topic-field";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { count, counted, DialogForm, ErrorNote, Loading, withCode } from "../ui/parts";
import { CONTROLS, withControls } from "./controls";
import { type Correction, CorrectionFields } from "./correction-fields";
import { type Letter, LetterDetails } from "./letter-details";
import { listLetters, resendInSteps, resendWords } from "./requests";
import { useSettled } from "./settled";

interface SendDialogProps {
  readonly selection: LetterSelection;
  /** The selected dead letter, if there is only one. */
  readonly letter: Letter | undefined;
  readonly children?: ReactNode;
  onSent?(): void;
  onClose(): void;
}

/** No topic can have this name. */
const EACH_ORIGIN = "each record's origin";

/** Renders a dialog that previews and then resends dead letters. It sends none that arrived after the preview. */
export function SendLettersDialog({ selection, letter, children, onSent, onClose }: SendDialogProps) {
  const origin = letter?.context?.origin.topic || EACH_ORIGIN;
  const [to, setTo] = useState(origin);
  const [flags, setFlags] = useState({ failedAgain: false, force: false, overwrite: false, allowNewReaders: false });
  const [content, setContent] = useState<ContentSource>();
  const failed = useFailedRecord({ ...selection, content }, letter);
  const [correction, setCorrection] = useState<Correction>({});
  const [progress, setProgress] = useState(0);
  const topics = useQuery({ queryKey: ["topics"], queryFn: () => ask<readonly Topic[]>("/api/topics") }).data;
  const targets = useMemo(
    () => [
      { name: origin },
      ...(topics ?? []).filter((each) => isTarget(each) && ![origin, selection.topic].includes(each.name)),
    ],
    [topics, origin, selection.topic],
  );
  const request = { ...selection, ...flags, content, to: to === origin ? undefined : to };
  const result = useRef<HTMLDivElement>(null);
  const settled = useSettled(correction);
  const previewed = { ...request, ...settled, dryRun: true };
  const preview = useQuery({
    queryKey: ["resend-preview", previewed],
    queryFn: ({ signal }) => resendInSteps(ask, previewed, () => !signal.aborted),
    // The checkboxes that a preview offers stay while the next one loads.
    placeholderData: keepPreviousData,
    staleTime: Number.POSITIVE_INFINITY,
    gcTime: 0,
    retry: false,
  });
  const isPreviewing = preview.isPending || preview.isPlaceholderData || settled !== correction;
  const work = useChange((send) =>
    resendInSteps(send, { ...request, ...correction, ranges: preview.data?.ranges, dryRun: false }, (sent) => {
      setProgress(sent);
      // The element is gone once the dialog is closed.
      return result.current !== null;
    }).finally(onSent),
  );
  const isDone = work.data !== undefined;
  useEffect(() => {
    if (isDone) result.current?.focus();
  }, [isDone]);
  const { sent = 0, alreadySent = 0, failedAgain = 0, problems = [], warnings = [] } = preview.data?.report ?? {};
  const canSend = sent > 0 && !isPreviewing;
  const hasWarning = canSend && warnings.length > 0;
  const isAdvised = (advice: string): boolean => problems.some(({ reason }) => reason.includes(advice));
  const [toggled, setToggled] = useState("");
  const flag = (name: keyof typeof flags, label: string, isOffered: boolean): ReactNode =>
    isOffered || flags[name] || toggled === name ? (
      <label className="check">
        <input
          type="checkbox"
          checked={flags[name]}
          onChange={({ target }) => {
            setFlags({ ...flags, [name]: target.checked });
            setToggled(name);
          }}
        />
        {label}
      </label>
    ) : null;
  return (
    <DialogForm
      title={letter === undefined ? "Send dead letters back" : `Send dead letter ${selection.records?.[0]} back`}
      action={isDone ? "Done" : canSend ? `Send ${counted(sent, "record")}${hasWarning ? " anyway" : ""}` : "Send"}
      isDanger={hasWarning && !isDone}
      isIncomplete={!canSend}
      work={isDone ? { ...work, start: () => isRepeatedInput() || onClose() } : work}
      onClose={onClose}
    >
      {letter === undefined ? null : <LetterDetails {...(failed.data ?? letter)} />}
      <fieldset className="form letter-fields" disabled={work.isPending || isDone}>
        <TopicField
          label={CONTROLS.to}
          value={to}
          topics={targets}
          onChange={(name) => {
            setTo(name);
            // Another topic has other readers.
            setFlags({ ...flags, allowNewReaders: false });
          }}
        />
        <ContentField value={content} onChange={setContent} />
        {failed.data === undefined ? null : (
          <CorrectionFields letter={failed.data} correction={correction} onChange={setCorrection} />
        )}
        {flag("failedAgain", "Include the records that failed again", failedAgain > 0)}
        {flag("overwrite", CONTROLS.overwrite, isAdvised(OVERWRITE_ADVICE))}
        {flag("allowNewReaders", CONTROLS.allowNewReaders, isAdvised(NEW_READERS_ADVICE))}
        {flag("force", CONTROLS.force, selection.records !== undefined && alreadySent + problems.length > 0)}
      </fieldset>
      <p className="small muted">
        Every group that reads the topic receives the records, without their dead-letter headers. {children}
      </p>
      <Equivalent words={resendWords({ ...request, ...correction })} />
      {isPreviewing ? <Loading what="the preview" /> : null}
      <ErrorNote error={isPreviewing ? failed.error : (preview.error ?? failed.error)} />
      <div ref={result} role="status" tabIndex={-1} className="letter-result">
        {work.isPending ? (
          <p>
            {count(progress)} of {count(sent)} sent. Closing this dialog stops the rest.
          </p>
        ) : (
          <Report report={(work.data ?? (isPreviewing ? undefined : preview.data))?.report} isDryRun={!isDone} />
        )}
      </div>
    </DialogForm>
  );
}

/** Loads a single dead letter with the content that would be sent, on which a correction must be based. */
function useFailedRecord(selection: LetterSelection, letter: Letter | undefined): UseQueryResult<Letter | undefined> {
  return useQuery({
    queryKey: ["dead-letter", selection],
    queryFn: () => listLetters(selection),
    select: ({ letters }) => letter && { ...letter, record: letters[0]?.original ?? letter.record },
    enabled: letter !== undefined,
    staleTime: Number.POSITIVE_INFINITY,
    gcTime: 0,
    retry: false,
  });
}

function ContentField({
  value,
  onChange,
}: {
  value: ContentSource | undefined;
  onChange(value?: ContentSource): void;
}) {
  return (
    <label className="field">
      <span>{CONTROLS.content}</span>
      <select
        value={value ?? ""}
        onChange={({ target }) => onChange(CONTENT_SOURCES.find((each) => each === target.value))}
      >
        <option value="">the origin, if it has this record</option>
        <option value="origin">{CONTROLS.origin}</option>
        <option value="dead-letter">{CONTROLS["dead-letter"]}</option>
      </select>
    </label>
  );
}

/** Returns whether records may be resent to a topic. */
export function isTarget({ name, isInternal }: Topic): boolean {
  return !isInternal && !isLedger(name) && !/^(__|_schemas$)/.test(name);
}

function Report({ report, isDryRun }: { report: ResendReport | undefined; isDryRun: boolean }) {
  if (report === undefined) return null;
  const reworded = (reasons: ResendReport["problems"]) =>
    reasons.map((each) => ({ ...each, reason: withControls(each.reason) }));
  const { problems, undecided, warnings } = report;
  const shown = { ...report, problems: reworded(problems), undecided: reworded(undecided), warnings: [] };
  return (
    <>
      {reportLines(shown, isDryRun).map((line) => (
        <p key={line}>{withCode(line)}</p>
      ))}
      {warnings.map((text) => (
        <p key={text} className="note is-amber">
          {withCode(withControls(text))}
        </p>
      ))}
    </>
  );
}
