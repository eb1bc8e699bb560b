// The images of a build, each to the right of those that it needs.
/** @import { BuildModel } from "./model.js" */
/** @import { Image } from "./records.js" */
import { badge, byID, element, update } from "./dom.js";

const SVG = "http://www.w3.org/2000/svg";
const BOX_HEIGHT = 42;
const GAP = { x: 50, y: 16 };
const ROW = BOX_HEIGHT + GAP.y;
/** Sets take quadratic memory; the arrows from further images are always shown. */
const BITS_MAX = 4096;
/** An image has the first of these that one of its stages has. */
const STATES = ["failed", "running", "publishing", "waiting", "stopped", "built", "cached"];

/**
 * `bit` stands for the image in sets; `indirect` is the set of those that its inputs need.
 * @typedef {{x: number, y: number, width: number, level: number, bit: bigint, ancestors: bigint, indirect: bigint}} Place
 */

/** @type {(images: Map<string, Image>) => Map<string, Place>} */
function layOut(images) {
    const edges = [...images.values()].flatMap((image) => image.needs.map((need) => ({ need, image })));
    const dependents = Map.groupBy(edges, (edge) => edge.need);
    const unplaced = new Map([...images.values()].map((image) => [image, image.needs.length]));
    /** @type {Map<string, Place>} */
    const places = new Map();
    let column = [...images.values()].filter((image) => image.needs.length === 0);
    for (let [x, level] = [0, 0]; column.length > 0; level++) {
        const width = Math.min(300, 24 + 8 * column.reduce((most, { name }) => Math.max(most, name.length), 11));
        // At the mean height of its inputs where there is room, which keeps edges short.
        const wanted = column.map(({ name, needs }) => {
            const inputs = needs.flatMap((need) => places.get(need) ?? []);
            return { name, inputs, mean: inputs.reduce((sum, input) => sum + input.y / inputs.length, 0) };
        });
        let y = -ROW;
        for (const { name, inputs, mean } of wanted.sort((left, right) => left.mean - right.mean)) {
            y = Math.max(y + ROW, Math.round(mean / ROW) * ROW);
            const indirect = inputs.reduce((set, input) => set | input.ancestors, 0n);
            const ancestors = inputs.reduce((set, input) => set | input.bit, indirect);
            places.set(name, {
                x,
                y,
                width,
                level,
                bit: places.size < BITS_MAX ? 1n << BigInt(places.size) : 0n,
                ancestors,
                indirect,
            });
        }
        x += width + GAP.x;
        column = column
            .flatMap(({ name }) => dependents.get(name) ?? [])
            .flatMap(({ image }) => {
                unplaced.set(image, (unplaced.get(image) ?? 0) - 1);
                return unplaced.get(image) === 0 ? [image] : [];
            });
    }
    return places;
}

/**
 * An arrow that skips columns runs between the rows: behind a box it would seem to start there.
 * @type {(from: Place, to: Place) => Element}
 */
function arrow(from, to) {
    /** @type {(drop: number) => string} */
    const bend = (drop) => `c${GAP.x / 2} 0 ${GAP.x / 2 - 8} ${drop} ${GAP.x - 6} ${drop}h6`;
    const aside = ROW / 2 + ((from.level % 3) - 1) * 4;
    const route =
        to.level > from.level + 1 ? `${bend(aside)}H${to.x - GAP.x}${bend(to.y - from.y - aside)}` : bend(to.y - from.y);
    const path = document.createElementNS(SVG, "path");
    path.setAttribute("d", `M${from.x + from.width} ${from.y + BOX_HEIGHT / 2}${route}m-6 -4l6 4l-6 4`);
    path.classList.toggle("implied", (to.indirect & from.bit) > 0n);
    return path;
}

export class ImageGraph {
    #view = byID("graph");
    /** @type {Map<string, HTMLElement>} */
    #boxes = new Map();
    #imageCount = -1;
    #model;
    #choose;

    /**
     * @param {BuildModel} model
     * @param {(image: string) => void} choose
     */
    constructor(model, choose) {
        this.#model = model;
        this.#choose = choose;
    }

    /** @returns {void} */
    draw() {
        if (this.#view.hidden) return;
        const model = this.#model;
        if (this.#imageCount !== model.images.size) this.#build();
        const stages = Map.groupBy(model.stages.values(), (stage) => model.imageOf(stage));
        for (const [name, box] of this.#boxes) {
            const own = (stages.get(name) ?? []).map((stage) => model.stateOf(stage));
            let state =
                STATES.find((each) => own.includes(each) || (each === "built" && own.includes("published"))) ?? "not started";
            // Its last stage so far is not in the repo, so more is to come.
            const last = stages.get(name)?.at(-1);
            if (["built", "cached"].includes(state) && last?.state !== "published" && last?.hit !== "repo" && !model.hasSucceeded)
                state = model.isRunning ? "waiting" : "stopped";
            update(box, [element("b", "", name), badge(state)]);
        }
    }

    /** @returns {void} */
    #build() {
        const images = this.#model.images;
        const [places, svg] = [layOut(images), document.createElementNS(SVG, "svg")];
        const area = element("div", "images", svg);
        /** @type {Map<string, Element[]>} */
        const edges = new Map([...places.keys()].map((name) => [name, []]));
        let [width, height] = [0, 0];
        for (const [name, place] of places) {
            const { x, y } = place;
            const needs = images.get(name)?.needs ?? [];
            for (const need of needs) {
                const path = svg.appendChild(arrow(places.get(need) ?? place, place));
                for (const end of [name, need]) edges.get(end)?.push(path);
            }
            const box = element("button", "image");
            Object.assign(box.style, { left: `${x}px`, top: `${y}px`, width: `${place.width}px`, height: `${BOX_HEIGHT}px` });
            box.title = needs.length ? `${name} needs ${needs.join(", ")}` : name;
            box.onclick = () => this.#choose(name);
            box.onfocus =
                box.onblur =
                box.onmouseenter =
                box.onmouseleave =
                    () => {
                        for (const path of edges.get(name) ?? []) path.classList.toggle("near", box.matches(":hover, :focus"));
                    };
            this.#boxes.set(name, area.appendChild(box));
            [width, height] = [Math.max(width, x + place.width), Math.max(height, y + ROW)];
        }
        Object.assign(area.style, { width: `${width}px`, height: `${height}px` });
        this.#view.replaceChildren(places.size ? area : element("p", "empty", "This build's record lists no images."));
        this.#imageCount = images.size;
    }
}
