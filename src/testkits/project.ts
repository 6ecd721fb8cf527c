/** What the kits say about the project. It comes from package.json, where the owner sets it. */
import manifest from '../../package.json';

export interface Manifest {
  readonly config: { readonly mavenGroup: string };
  readonly author?: string | { readonly name: string };
  readonly repository?: string | { readonly url: string };
}

export interface Project {
  readonly mavenGroup: string;
  readonly author: string | undefined;
  /** The web page of the repository, from which Git can also clone. */
  readonly url: string | undefined;
}

export function projectOf({ author, config: { mavenGroup }, repository }: Manifest): Project {
  if (!/^[\w-]+(?:\.[\w-]+)*$/.test(mavenGroup))
    throw new Error(`config.mavenGroup in package.json is not a Maven group id: "${mavenGroup}"`);
  const source = typeof repository === 'object' ? repository.url : repository;
  const url = source?.replace(/^git\+|\.git$/g, '');
  if (url?.startsWith('https://') === false)
    throw new Error(`repository.url in package.json must begin with git+https://, but is "${source}"`);
  // The short form of a person is "Name <email> (url)".
  const name = typeof author === 'object' ? author.name : author?.replace(/\s*[<(].*/, '');
  return { mavenGroup, author: name, url };
}

export const PROJECT: Project = projectOf(manifest);
