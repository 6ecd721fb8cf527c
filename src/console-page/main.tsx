import { render } from 'preact';

render(<h1>Pyralog</h1>, document.getElementById('root')!);
