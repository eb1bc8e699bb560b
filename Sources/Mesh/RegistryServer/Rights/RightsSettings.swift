// Rights as a node's settings give them: lines of who, what, and which repos.
package import Settings

package struct RightsSettings: Hashable, Sendable {
    package enum Who: Hashable, Sendable {
        /// Everybody, without credentials too.
        case anyone
        /// Everybody with credentials that are right.
        case anyoneKnown
        case user(String)
        /// A client's or node's certificate, by the name in it, or `class:NAME` by a class in it.
        case certificate(String)
    }

    package struct Grant: Hashable, Sendable {
        package let who: Who
        package let actions: Set<RegistryAction>
        package let repos: RepoPattern

        package init(who: Who, actions: Set<RegistryAction>, repos: RepoPattern) {
            self.who = who
            self.actions = actions
            self.repos = repos
        }
    }

    package var grants: [Grant] = []
    /// Those who get the `:local` images of the host's user.
    package var localImageReaders: [Who] = []
    package var tokens: [TokenRecord] = []
    /// Shown by clients that ask for a password.
    package var realm = "weft"

    package init() {}
}
