import { options, render } from 'preact';
import { App, applyTheme } from './app';
import { visible } from './core/format';
import { watchSession } from './core/session';

// Every text and tooltip passes through here, so no view can forget to show control and bidirectional characters as
// escapes. Preact represents a text as a node without a type, whose props are the string.
const previous = options.vnode;
options.vnode = (vnode) => {
  const node = vnode as { props: string | { title?: unknown } };
  if (typeof node.props === 'string') node.props = visible(node.props);
  else if (typeof vnode.type === 'string' && typeof node.props.title === 'string')
    node.props.title = visible(node.props.title);
  previous?.(vnode);
};

applyTheme();
watchSession();
render(<App />, document.getElementById('root')!);
