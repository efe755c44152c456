// Draws the lines of EXPLAIN as a tree. Rows flow from the leaves to the root.
import {h} from './dom.js';

// Returns the root step, and the unindented lines after the plan.
function parse(lines) {
  const newStep = (indent, text) => ({indent, text, details: [], inputs: []});
  const path = [newStep(-1, lines[0] ?? '')];
  const footer = [];
  for (const line of lines.slice(1)) {
    const [, {length: indent}, arrow, text] = String(line).match(/^( *)(-> +)?(.*)$/s);
    if (footer.length > 0 || (indent === 0 && !arrow)) {
      footer.push(line);
      continue;
    }
    while (path.at(-1).indent >= indent) path.pop();
    if (arrow) {
      const step = newStep(indent, text);
      path.at(-1).inputs.push(step);
      path.push(step);
    } else {
      path.at(-1).details.push(text);
    }
  }
  return {root: path[0], footer};
}

function branch({text, details, inputs}) {
  const [, name, figures] = text.match(/^(.*?)(?: +\(((?:actual|cost|rows)\b.*)\))?$/s);
  return h('li',
    h('.box', figures && h('span.badge.good', figures.replace(') (', ' · ')), h('b', name),
      details.map((detail) => h('code', detail))),
    h('ul', inputs.map(branch)));
}

export function plan(lines) {
  const {root, footer} = parse(lines);
  const hasRun = lines.some((line) => /\(actual /.test(line));
  return h('section.card', h('h2', 'Plan'), h('ul.tree', branch(root)),
    h('.legend', footer.map((line) => h('small', line)), !hasRun &&
      h('small', 'EXPLAIN ANALYZE runs the statement, and adds its shards and round trips.')));
}
