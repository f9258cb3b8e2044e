import { Link, useNavigate } from "@tanstack/react-router";
import { useRef, useState } from "react";
import { OPENING_STEPS } from "../../chapters/opening";
import { OPENING } from "../../chapters/path";
import { markSceneSeen } from "../engine/seen";
import { ChapterHeader } from "../parts/chapter-header";
import { PrimaryButton, useEnterKey } from "../parts/go";
import { Heading } from "../parts/prediction";
import { dropRepeatedClick } from "../parts/single-click";
import { ShopPicture } from "./shop-picture";
import "../styles/stage/opening.css";

/** Explains in a minute why anybody needs Kafka, and then leads to the story. */
export function Opening() {
  const navigate = useNavigate();
  const [index, setIndex] = useState(0);
  const controls = useRef<HTMLDivElement>(null);
  useEnterKey(controls);
  const step = OPENING_STEPS[index];
  const isLast = index === OPENING_STEPS.length - 1;
  const onNext = (): void => {
    if (isLast) {
      markSceneSeen(OPENING.id);
      void navigate({ to: "/", search: {} });
    } else setIndex(index + 1);
  };
  return (
    <div className="first" onClickCapture={dropRepeatedClick}>
      <div className="scene is-opening">
        <ChapterHeader id={OPENING.id} title={OPENING.title} step={index} steps={OPENING_STEPS.length} />
        <div className="say">
          <div className="told" role="status">
            <div className="said">
              <Heading text={step.heading} />
              <p className="lede">{step.text}</p>
            </div>
          </div>
          <div className="act" ref={controls}>
            <PrimaryButton label={step.button} showsKey onPress={onNext} />
            {isLast ? null : (
              <Link to="/" search={{}} className="quiet">
                Skip to the story
              </Link>
            )}
          </div>
        </div>
        <ShopPicture step={step} />
      </div>
    </div>
  );
}
