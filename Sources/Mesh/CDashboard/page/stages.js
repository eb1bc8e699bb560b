// The list of a build's stages, with its filters, and the details of the selected one.
/** @import { BuildModel } from "./model.js" */
/** @import { Stage } from "./records.js" */
import { badge, byID, element, setFacts, setText, typed } from "./dom.js";
import { duration, plain, size } from "./format.js";
import { VirtualList } from "./list.js";

const HITS = new Map([
    ["repo", "found in the repo"],
    ["step", "found in a step cache"],
    ["content", "found by its inputs' content"],
]);

/** @type {(stage: Stage) => string} */
const reason = (stage) => HITS.get(stage.hit) ?? stage.missReason;

/** @type {(stage: Stage) => string} */
const nodeOf = (stage) => stage.node || (stage.attempts > 0 ? "(client)" : "");

/** @type {(stage: Stage) => number} */
function timeOf(stage) {
    const last = stage.spans.at(-1);
    if (last?.outcome !== "open") return stage.run + stage.publish;
    return last.end - last.start + (last.isPublication ? stage.run : 0);
}

/** @type {(stage: Stage | undefined) => void} */
export function drawDetails(stage) {
    setText("log-title", stage?.name ?? "Log");
    byID("whole-log").hidden = !stage;
    if (!stage) return setFacts("details", {});
    const [Waited, Ran, Published] = [stage.wait, stage.run, stage.publish].map((time) => (time ? duration(time) : ""));
    const runs = stage.spans.filter((span) => !span.isPublication);
    setFacts("details", {
        [stage.hit ? "Cache hit" : "Rebuilt because"]: reason(stage),
        Source: stage.place,
        // The log of a stage that ran begins with it.
        Instruction: stage.attempts ? "" : stage.instruction,
        Node: runs.length > 1 ? runs.map((span) => span.node || "(client)").join(", then ") : nodeOf(stage),
        After: plain(stage.spans[0]?.predecessor ?? ""),
        Waited,
        Ran,
        "Published in": Published,
        Size: stage.bytes ? size(stage.bytes) : "",
        Digest: stage.digest,
    });
}

export class StageList {
    #view = byID("stages");
    #list = new VirtualList(this.#view, 40, (index) => this.#row(index));
    #filter = typed("filter", HTMLInputElement);
    #kind = typed("kind", HTMLSelectElement);
    #image = "";
    /** @type {Stage[]} */
    #shown = [];
    /** @type {string | null} */
    #selected = null;
    #model;

    /**
     * @param {BuildModel} model
     * @param {(stage: string | null) => void} select
     */
    constructor(model, select) {
        this.#model = model;
        this.#filter.oninput = this.#kind.onchange = () => this.showImage(this.#image);
        byID("image-filter").onclick = () => {
            this.showImage("");
            this.#view.focus();
        };
        // Not `click`: the row of a running stage may be replaced between the press and the release.
        this.#view.onmousedown = (event) => {
            const row = event.target instanceof Element && event.target.closest("[data-key]");
            if (!row) return;
            event.preventDefault();
            this.#view.focus({ preventScroll: true });
            select(this.#shown[Number(row.getAttribute("data-key"))].key);
        };
        this.#view.onkeydown = (event) => {
            const index = this.#list.move(event, this.#selectedIndex);
            if (index !== null) {
                this.#list.reveal(index);
                select(this.#shown[index].key);
            }
            if (event.key === "Escape") select(null);
            if (event.key === "Enter") byID("log").focus();
        };
    }

    /** @returns {number} */
    get #selectedIndex() {
        return this.#shown.findIndex((stage) => stage.key === this.#selected);
    }

    /**
     * The empty name stands for all.
     * @type {(image: string) => void}
     */
    showImage(image) {
        this.#image = image;
        byID("image-filter").hidden = !image;
        setText("image-filter", `${image} ×`);
        this.#list.first = 0;
        this.draw(this.#selected);
    }

    /** @type {(selected: string | null) => void} */
    draw(selected) {
        const isOther = selected !== this.#selected;
        const [words, all] = [this.#filter.value.toLowerCase().split(" ").filter(Boolean), this.#model.stages];
        this.#selected = selected;
        this.#shown = [...all.values()].filter((stage) => this.#matches(stage, words));
        setText(
            "stage-count",
            [...new Set([this.#shown.length, all.size])].map((count) => count.toLocaleString("en")).join(" of "),
        );
        this.#list.setCount(this.#shown.length);
        const index = this.#selectedIndex;
        if (isOther && index >= 0) this.#list.reveal(index);
        this.#view.setAttribute("aria-activedescendant", index < 0 ? "" : `stage-${index}`);
    }

    /** @type {(stage: Stage) => boolean} */
    #isCritical(stage) {
        return stage.spans.some((span) => this.#model.criticalPath.has(span));
    }

    /** @type {(stage: Stage, words: string[]) => boolean} */
    #matches(stage, words) {
        const kind = this.#kind.value;
        if (kind === "rebuilt" && stage.hit) return false;
        if (kind === "failed" && stage.state !== "failed") return false;
        if (kind === "critical" && !this.#isCritical(stage)) return false;
        if (this.#image && this.#model.imageOf(stage) !== this.#image) return false;
        const text = words.length
            ? [stage.name, this.#model.stateOf(stage), stage.node, stage.instruction].join(" ").toLowerCase()
            : "";
        return words.every((word) => text.includes(word));
    }

    /** @type {(index: number) => HTMLElement} */
    #row(index) {
        const stage = this.#shown[index];
        const row = element(
            "div",
            this.#isCritical(stage) ? "stage critical" : "stage",
            element("span", "name", element("bdi", "", stage.name)),
            badge(this.#model.stateOf(stage)),
            element("span", "node", nodeOf(stage)),
            element("span", "", timeOf(stage) ? duration(timeOf(stage)) : ""),
            element("span", "why muted", reason(stage)),
            element("code", "command muted", stage.instruction),
        );
        return Object.assign(row, {
            id: `stage-${index}`,
            role: "option",
            title: `${stage.name}\n${stage.instruction}\n${reason(stage)}`,
            ariaSelected: `${stage.key === this.#selected}`,
            ariaPosInSet: `${index + 1}`,
            ariaSetSize: `${this.#shown.length}`,
        });
    }
}
