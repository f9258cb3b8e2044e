import { Link, useSearch } from "@tanstack/react-router";
import { useEffect } from "react";
import guide from "../../../../docs/guide/concepts.md?raw";
import { type ParagraphPart, readGlossary } from "../../glossary";
import { Scroller } from "../ui/parts";

const { picture, sections } = readGlossary(guide);

/** Explains Kafka's terms. With `?term=` in its URL, the page scrolls to that term. */
export function Page() {
  const { term: wanted } = useSearch({ from: "/glossary" });
  useEffect(() => {
    if (wanted !== undefined) document.getElementById(wanted)?.scrollIntoView({ block: "center" });
  }, [wanted]);
  return (
    <div className="page glossary">
      <header className="page-head">
        <div>
          <p className="eyebrow">Glossary</p>
          <h1>Kafka's terms</h1>
          <p className="lede">In this picture, partition 0 of the topic “orders” has three replicas.</p>
        </div>
      </header>
      <Scroller className="card scroll" label="How the terms fit together">
        <pre>{picture}</pre>
      </Scroller>
      {sections.map(({ title, terms }) => (
        <section key={title} aria-label={title}>
          <h2>{title}</h2>
          <dl>
            {terms.map(({ id, name, paragraphs }) => (
              <div key={id} id={id} className={id === wanted ? "is-wanted" : ""}>
                <dt>{name}</dt>
                {paragraphs.map((pieces) => (
                  <dd key={pieces[0].text}>
                    {pieces.map((piece, index) => (
                      // biome-ignore lint/suspicious/noArrayIndexKey: the text never changes
                      <Part key={index} piece={piece} />
                    ))}
                  </dd>
                ))}
              </div>
            ))}
          </dl>
        </section>
      ))}
    </div>
  );
}

function Part({ piece: { text, kind, to } }: { piece: ParagraphPart }) {
  if (kind === "code") return <code>{text}</code>;
  if (kind === "emphasis") return <em>{text}</em>;
  if (kind === "link")
    return (
      <Link to="/glossary" search={{ term: to }}>
        {text}
      </Link>
    );
  return text;
}
