// What ran when, by node. A canvas, as a large build has tens of thousands of bars.
/** @import { BuildModel } from "./model.js" */
/** @import { Span } from "./records.js" */
import { byID, typed } from "./dom.js";
import { duration, plain } from "./format.js";

/** @typedef {{name: string, tracks: Span[][]}} Lane */

const AXIS = 22;
const PADDING = 4;
/** Tracks shrink to fit into this height, down to 3 pixels. */
const HEIGHT = 260;
/** Up to so many tracks stay high enough for the names of their bars, and scroll. */
const NAMED_TRACKS_MAX = 64;
const NAMED_PITCH = 14;
/** Of one node; further bars overlap. */
const TRACKS_MAX = 64;
const TICKS = [1, 10, 100, 1000]
    .flatMap((unit) => [unit, 2 * unit, 5 * unit])
    .concat([10, 30, 60, 120, 300, 600, 1800, 3600].map((seconds) => seconds * 1000));

/**
 * Within a shard, the next start is reported a moment before the end of the stage that it follows.
 * @type {(before: Span, span: Span) => boolean}
 */
const follows = (before, span) => before.stage === span.predecessor && before.isPublication === span.followsPublication;

/** @type {(kind: string) => string} */
const colorOf = (kind) => getComputedStyle(document.querySelectorAll(`.key.${kind}`)[0], "::before").backgroundColor;

/** @type {(spans: Span[]) => Lane[]} */
function lanesOf(spans) {
    const lanes = [...Map.groupBy(spans, (span) => span.node)].map(([name, own]) => {
        /** @type {Span[][]} */
        const tracks = [];
        for (const span of own) {
            const free =
                tracks.find((track) => follows(track[track.length - 1], span)) ??
                tracks.find((track) => track[track.length - 1].end <= span.start) ??
                tracks[TRACKS_MAX - 1];
            if (free) free.push(span);
            else tracks.push([span]);
        }
        return { name, tracks };
    });
    return lanes.sort(
        (left, right) => Number(!left.name) - Number(!right.name) || left.name.localeCompare(right.name, "en", { numeric: true }),
    );
}

export class Timeline {
    #canvas = typed("timeline", HTMLCanvasElement);
    /** @type {Lane[]} */
    #lanes = [];
    /** @type {{span: Span, x: number, y: number, width: number, height: number}[]} As last painted. */
    #bars = [];
    /** @type {string | null} */
    #selected = null;
    /** The visible time; an infinite length stands for the whole build. */
    #from = 0;
    #length = Infinity;
    /** The area of the bars, in pixels. */
    #left = 0;
    #width = 1;
    #model;

    /**
     * @param {BuildModel} model
     * @param {(stage: string) => void} select
     * @param {AbortSignal} signal
     */
    constructor(model, select, signal) {
        this.#model = model;
        const canvas = this.#canvas;
        let pressedAt = 0;
        canvas.onpointerdown = (event) => {
            pressedAt = event.clientX;
        };
        canvas.onclick = (event) => {
            const span = this.#spanAt(event);
            if (span && Math.abs(event.clientX - pressedAt) < 4) select(span.stage);
        };
        canvas.onpointermove = (event) => {
            if (event.buttons) return this.#move(1, -event.movementX / this.#width);
            const span = this.#spanAt(event);
            canvas.style.cursor = span ? "pointer" : this.#length < Infinity ? "grab" : "";
            canvas.title = span
                ? `${plain(span.stage)}: ${span.isPublication ? "publish" : "run"} ${duration(span.end - span.start)}, after waiting ${duration(span.wait)}`
                : "Ctrl+wheel zooms; dragging pans";
        };
        canvas.onwheel = (event) => {
            if (!event.ctrlKey && !event.metaKey) return;
            event.preventDefault();
            this.#move(2 ** (event.deltaY / 200), 0, (event.offsetX - this.#left) / this.#width);
        };
        canvas.onkeydown = (event) => {
            const change = { "+": [0.5, 0], "=": [0.5, 0], "-": [2, 0], ArrowLeft: [1, -0.2], ArrowRight: [1, 0.2] }[event.key];
            if (!change || event.ctrlKey || event.metaKey || event.altKey) return;
            event.preventDefault();
            this.#move(change[0], change[1]);
        };
        byID("zoom-in").onclick = () => this.#move(0.5, 0);
        byID("zoom-out").onclick = () => this.#move(2, 0);
        new ResizeObserver(() => requestAnimationFrame(() => this.#paint())).observe(canvas);
        for (const source of [byID("theme"), matchMedia("(prefers-color-scheme: dark)")])
            source.addEventListener("change", () => this.#paint(), { signal });
    }

    /** @type {(selected: string | null) => void} */
    draw(selected) {
        this.#selected = selected;
        this.#lanes = lanesOf(this.#model.spans);
        this.#paint();
    }

    /** @returns {string} */
    get #whyEmpty() {
        if ([...this.#model.stages.values()].some((stage) => stage.run + stage.publish > 0))
            return "The record of this build has no timeline.";
        return this.#model.isRunning ? "No stage has started yet." : "No stage was run or published.";
    }

    /** @returns {number} */
    get #visible() {
        return Math.max(10, Math.min(this.#length, this.#model.end));
    }

    /**
     * `shift` and `anchor` are fractions of the visible time.
     * @type {(factor: number, shift: number, anchor?: number) => void}
     */
    #move(factor, shift, anchor = 0.5) {
        const before = this.#visible;
        this.#length = before * factor < this.#model.end ? before * factor : Infinity;
        const from = this.#from + before * shift + (before - this.#visible) * anchor;
        this.#from = Math.max(0, Math.min(from, this.#model.end - this.#visible));
        this.#paint();
    }

    /** @type {(event: MouseEvent) => Span | undefined} */
    #spanAt({ offsetX, offsetY }) {
        return this.#bars.findLast(
            ({ x, y, width, height }) => offsetX >= x - 1 && offsetX <= x + width + 1 && offsetY >= y && offsetY <= y + height,
        )?.span;
    }

    /** @type {(time: number) => number} */
    #x(time) {
        return this.#left + Math.max(0, Math.min(1, (time - this.#from) / this.#visible)) * this.#width;
    }

    /** @returns {void} */
    #paint() {
        const [canvas, context] = [this.#canvas, this.#canvas.getContext("2d")];
        if (!context || !canvas.clientWidth) return;
        const tracks = this.#lanes.reduce((sum, lane) => sum + lane.tracks.length, 0);
        const pitch = Math.max(tracks > NAMED_TRACKS_MAX ? 3 : NAMED_PITCH, Math.min(20, Math.floor(HEIGHT / tracks)));
        const heights = this.#lanes.map((lane) => Math.max(14, lane.tracks.length * pitch) + 2 * PADDING);
        const height = Math.max(
            50,
            heights.reduce((sum, each) => sum + each, AXIS),
        );
        canvas.style.height = `${height + 1}px`;
        const { color, borderTopColor, fontFamily } = getComputedStyle(canvas);
        const width = canvas.clientWidth;
        [canvas.width, canvas.height] = [width * devicePixelRatio, height * devicePixelRatio];
        context.scale(devicePixelRatio, devicePixelRatio);
        Object.assign(context, {
            font: `11px ${fontFamily}`,
            textBaseline: "middle",
            fillStyle: color,
            strokeStyle: borderTopColor,
        });
        this.#bars = [];
        if (this.#lanes.length === 0) return context.fillText(this.#whyEmpty, 12, height / 2);
        this.#left =
            24 +
            Math.min(
                180,
                this.#lanes.reduce((most, lane) => Math.max(most, context.measureText(lane.name).width), 44),
            );
        this.#width = Math.max(1, width - this.#left - 12);
        this.#paintAxis(context, height);
        let top = AXIS;
        for (const [index, lane] of this.#lanes.entries()) {
            context.strokeRect(0, top - 0.5, width, 0);
            context.fillText(lane.name || "(client)", 12, top + heights[index] / 2, this.#left - 20);
            for (const [row, track] of lane.tracks.entries()) this.#place(track, top + PADDING + row * pitch, pitch - 1);
            top += heights[index];
        }
        this.#paintCriticalPath(context);
        this.#paintBars(context, color);
    }

    /** @type {(context: CanvasRenderingContext2D, height: number) => void} */
    #paintAxis(context, height) {
        const least = (this.#visible / this.#width) * 90;
        const step = TICKS.find((tick) => tick >= least) ?? Math.ceil(least / 3_600_000) * 3_600_000;
        for (let count = 0; count <= this.#visible / step; count++) {
            const time = (Math.ceil(this.#from / step) + count) * step;
            const x = Math.round(this.#x(time)) + 0.5;
            if (x > this.#left + this.#width - 30) break;
            context.strokeRect(x, 0, 0, height);
            context.fillText(step < 60_000 ? `${time / 1000}s` : `${time / 60_000}m`, x + 4, AXIS / 2);
        }
    }

    /** @type {(track: Span[], y: number, height: number) => void} */
    #place(track, y, height) {
        for (const span of track) {
            if (span.end < this.#from || span.start > this.#from + this.#visible) continue;
            const x = this.#x(span.start);
            this.#bars.push({ span, x, y, width: Math.max(2, this.#x(span.end) - x - 1), height });
        }
    }

    /** @type {(context: CanvasRenderingContext2D) => void} */
    #paintCriticalPath(context) {
        const path = this.#model.criticalPath;
        const bars = new Map(this.#bars.filter((bar) => path.has(bar.span)).map((bar) => [bar.span, bar]));
        Object.assign(context, { strokeStyle: colorOf("critical"), lineWidth: 1.5 });
        context.beginPath();
        for (const { x, y, width, height } of [...path].flatMap((span) => bars.get(span) ?? [])) {
            context.lineTo(x + width, y + height / 2);
            context.moveTo(x, y + height / 2);
        }
        context.stroke();
    }

    /** @type {(span: Span) => string} */
    #kindOf(span) {
        if (span.outcome === "failed" || span.outcome === "interrupted") return span.outcome;
        if (span.outcome === "open" && !this.#model.isRunning) return "interrupted";
        if (this.#model.criticalPath.has(span)) return "critical";
        return span.isPublication ? "publish" : "run";
    }

    /** @type {(context: CanvasRenderingContext2D, textColor: string) => void} */
    #paintBars(context, textColor) {
        const kinds = Map.groupBy(this.#bars, (bar) => this.#kindOf(bar.span));
        // Where bars are narrower than a pixel, the later kinds stay visible.
        for (const kind of ["run", "publish", "interrupted", "critical", "failed"]) {
            context.fillStyle = colorOf(kind);
            for (const { x, y, width, height } of kinds.get(kind) ?? []) context.fillRect(x, y, width, height);
        }
        Object.assign(context, { fillStyle: textColor, strokeStyle: textColor, lineWidth: 1.5 });
        for (const { span, x, y, width, height } of this.#bars) {
            if (span.stage === this.#selected) context.strokeRect(x, y, width, height);
            if (width < 40 || height < 12) continue;
            let label = `${plain(span.stage)}  ${span.isPublication ? "" : (this.#model.stages.get(span.stage)?.instruction ?? "")}`;
            // No letter is narrower than 2 pixels.
            label = label.trim().slice(0, Math.min(200, width / 2));
            while (context.measureText(label).width > width - 8) label = `${label.slice(0, -2)}…`;
            context.fillText(label, x + 4, y + height / 2 + 1);
        }
    }
}
