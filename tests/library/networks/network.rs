//! A virtual network: every process runs in its own network namespace, and one switch connects them all. The switch can
//! drop frames.

use std::{
    collections::BTreeSet,
    env,
    io::Write,
    process::{Command, Output, Stdio},
};

/// A network namespace connected to the switch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Host {
    Rendezvous,
    Peer(usize),
}

impl Host {
    /// Returns the name of the namespace and of its port on the switch.
    pub fn name(self) -> String {
        match self {
            Self::Rendezvous => "rendezvous".into(),
            Self::Peer(number) => format!("peer{number}"),
        }
    }

    /// Returns an address from the range for network tests (RFC 2544).
    pub fn address(self) -> String {
        match self {
            Self::Rendezvous => "198.18.0.1".into(),
            Self::Peer(number) => format!("198.18.0.{}", 10 + number),
        }
    }
}

/// The frames that the switch drops.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Losses {
    /// All frames from the first host to the second.
    pub cut: BTreeSet<(Host, Host)>,
    /// This percentage of all frames.
    pub percent: u32,
}

/// Creates the switch and connects these hosts to it.
pub fn set_up(hosts: &[Host]) {
    // `ip` stores the names of namespaces as files in /run. This mount hides them from the rest of the system.
    succeed(Command::new("mount").args(["-t", "tmpfs", "sandbox", "/run"]).output().unwrap());
    feed("ip", &["-batch", "-"], "link add switch type bridge\nlink set switch up\n");
    for host in hosts {
        let (name, address) = (host.name(), host.address());
        let switch = format!(
            "netns add {name}\n\
             link add {name} type veth peer name cable netns {name}\n\
             link set {name} master switch up\n"
        );
        feed("ip", &["-batch", "-"], &switch);
        // WebRTC agents start only if there is a route for multicast. This default route ends at the switch.
        let network = format!(
            "link set lo up\n\
             address add {address}/24 dev cable\n\
             link set cable up\n\
             route add default dev cable\n"
        );
        feed("ip", &["-n", &name, "-batch", "-"], &network);
    }
}

/// Sets which frames the switch drops.
pub fn set_losses(losses: &Losses) {
    let mut rules = String::new();
    for (from, to) in &losses.cut {
        rules += &format!("iifname {} oifname {} drop\n", from.name(), to.name());
    }
    if losses.percent > 0 {
        rules += &format!("numgen random mod 100 < {} drop\n", losses.percent);
    }
    // One transaction, so no frame passes between the old rules and the new ones.
    let table = format!(
        "table bridge faults\ndelete table bridge faults\n\
         table bridge faults {{\nchain forward {{\ntype filter hook forward priority 0\n{rules}}}\n}}\n"
    );
    feed("nft", &["-f", "-"], &table);
}

/// Returns a command that starts this program in a host's network namespace.
pub fn program_on(host: Host) -> Command {
    let mut command = Command::new("ip");
    command.args(["netns", "exec", &host.name()]).arg(env::current_exe().unwrap());
    command
}

/// Runs a tool that reads its commands from standard input.
fn feed(program: &str, arguments: &[&str], input: &str) {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{program} failed on {input}: {}", String::from_utf8_lossy(&output.stderr));
}

fn succeed(output: Output) {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
