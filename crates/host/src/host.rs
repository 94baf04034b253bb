//! The host's HTTP servers, and the responses that are neither pages nor signaling.

#[cfg(feature = "feeds")]
use crate::feeds::{Feeds, Resource};
#[cfg(feature = "saves")]
use crate::saves::{self, Saves};
use crate::{
    Failure, Settings,
    client_limit::ClientLimit,
    ice::Ice,
    kept_rooms::{KeptRoom, KeptRooms, State as KeptRoomState},
    metrics,
    pages::{self, Pages},
    server,
    tls::Certificate,
};
use axum::{
    Json, Router,
    extract::{ConnectInfo, Request, State},
    http::{HeaderMap, HeaderValue, StatusCode, header},
    middleware,
    response::{IntoResponse, Response},
    routing::get,
};
use bevy_quorum::{
    link::IceServer,
    signaling::{Signaling, StunServer, client_address_behind, is_websocket},
};
use serde::Serialize;
use std::{
    io,
    net::{SocketAddr, TcpListener},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::SystemTime,
};
use tokio::{
    sync::watch,
    task::{JoinHandle, spawn_blocking},
};

const METRICS_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// A running host.
pub struct Host {
    address: SocketAddr,
    admin_address: Option<SocketAddr>,
    certificate: Option<Arc<Certificate>>,
    shared: Arc<Shared>,
    /// True once the servers have to stop.
    stopping: watch::Sender<bool>,
    servers: Vec<JoinHandle<()>>,
    stun_server: Option<StunServer>,
}

/// The state of the request handlers.
struct Shared {
    pages: Pages,
    signaling: Signaling,
    #[cfg(feature = "feeds")]
    feeds: Feeds,
    #[cfg(feature = "saves")]
    saves: Option<Arc<Saves>>,
    kept_rooms: Mutex<Option<KeptRooms>>,
    ice: Ice,
    rendezvous: Vec<String>,
    proxies: usize,
}

/// The settings that a page fetches from `/config.json`.
#[derive(Serialize)]
struct PageConfig<'a> {
    rendezvous: &'a [String],
    ice_servers: Vec<IceServer>,
}

/// The response of `/health` at the admin address.
#[derive(Serialize)]
struct Health {
    status: &'static str,
    rooms: usize,
    seats: usize,
    kept: Vec<KeptRoom>,
    #[cfg(feature = "saves")]
    #[serde(skip_serializing_if = "Option::is_none")]
    saves: Option<saves::Health>,
}

impl Host {
    /// Starts the servers, then joins the rooms to keep, which may use this host for signaling.
    ///
    /// # Errors
    /// Returns an error if the host can't listen, or can't read its pages, its certificate or a room's store.
    pub async fn start(settings: Settings) -> Result<Self, Failure> {
        Self::start_with(settings, Router::new()).await
    }

    /// Does the same, and also serves these routes.
    ///
    /// # Errors
    /// Returns the errors of [`start`](Self::start).
    pub async fn start_with(settings: Settings, routes: Router) -> Result<Self, Failure> {
        Self::launch(settings, routes, |_| {}).await
    }

    /// Does the same, and stores saved rooms if there is a place for them.
    ///
    /// # Errors
    /// Returns the errors of [`start`](Self::start).
    #[cfg(feature = "saves")]
    pub async fn start_saving(settings: Settings, routes: Router, saves: Option<Saves>) -> Result<Self, Failure> {
        if settings.admin.is_none() && saves.as_ref().is_some_and(Saves::has_admin_token) {
            return Err(Failure::Usage("--saves-admin-token-file needs --admin".into()));
        }
        let mut host = Self::launch(settings, routes, |shared| shared.saves = saves.map(Arc::new)).await?;
        if let Some(saves) = host.shared.saves.clone() {
            let mut stopping = host.stopping.subscribe();
            host.servers.push(tokio::spawn(async move {
                tokio::select! {
                    () = saves.maintain() => {}
                    _ = stopping.changed() => {}
                }
            }));
        }
        Ok(host)
    }

    async fn launch(settings: Settings, routes: Router, complete: impl FnOnce(&mut Shared)) -> Result<Self, Failure> {
        let pages = Pages::open(settings.pages.as_ref())?;
        let certificate = settings.tls.clone().map(Certificate::read).transpose()?.map(Arc::new);
        let (listener, address) = listen(settings.listen, "--listen")?;
        let admin = settings.admin.map(|address| listen(address, "--admin")).transpose()?;
        let (stun, stun_server) = (settings.ice.usable_stun(), start_stun(&settings, address)?);
        let proxies = settings.trusted_proxies();
        let mut shared = Shared {
            pages,
            signaling: signaling(&settings, stun_server.as_ref()),
            #[cfg(feature = "feeds")]
            feeds: Feeds::new(settings.feeds),
            #[cfg(feature = "saves")]
            saves: None,
            kept_rooms: Mutex::default(),
            ice: settings.ice,
            rendezvous: settings.rendezvous,
            proxies,
        };
        complete(&mut shared);
        let shared = Arc::new(shared);
        let admin_address = admin.as_ref().map(|(_, address)| *address);
        let (stopping, servers) = (watch::Sender::new(false), Vec::new());
        let mut host = Self { address, admin_address, certificate, shared, stopping, servers, stun_server };
        let limit = ClientLimit::new(settings.http_connections_per_address, host.shared.proxies);
        host.serve(listener, admin.map(|(listener, _)| listener), routes, &limit)?;
        if !settings.keep.is_empty() {
            let join = spawn_blocking(move || KeptRooms::join(settings.keep, &stun));
            match join.await.map_err(|error| Failure::Runtime(io::Error::other(error))).flatten() {
                Ok(kept_rooms) => *host.shared.lock_kept_rooms() = Some(kept_rooms),
                Err(failure) => {
                    host.stop().await;
                    return Err(failure);
                }
            }
        }
        Ok(host)
    }

    /// Returns the address that the host listens on.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the UDP address of the built-in STUN server, if it runs.
    pub fn stun_address(&self) -> Option<SocketAddr> {
        self.stun_server.as_ref().map(StunServer::address)
    }

    /// Returns the host's URL for browsers on this machine.
    pub fn url(&self) -> String {
        let scheme = if self.certificate.is_some() { "https" } else { "http" };
        format!("{scheme}://{}/", self.address)
    }

    /// Returns the URL for health and metrics, if they have their own address.
    pub fn admin_url(&self) -> Option<String> {
        self.admin_address.map(|address| format!("http://{address}/"))
    }

    /// Rereads the certificate files.
    ///
    /// # Errors
    /// Returns an error if the new certificate can't be used. The old one stays in use.
    pub fn reload(&self) -> Result<(), Failure> {
        self.certificate.as_ref().map_or(Ok(()), |certificate| certificate.reload())
    }

    /// Stops accepting connections, leaves the kept rooms, and closes all connections.
    pub async fn stop(self) {
        self.stopping.send_replace(true);
        let kept_rooms = self.shared.lock_kept_rooms().take();
        // Dropping them waits for leadership transfers and the disk.
        let _panicked = spawn_blocking(move || drop(kept_rooms)).await;
        self.shared.signaling.close().await;
        for server in self.servers {
            let _result = server.await;
        }
    }

    fn serve(
        &mut self,
        listener: TcpListener,
        admin: Option<TcpListener>,
        routes: Router,
        limit: &ClientLimit,
    ) -> Result<(), Failure> {
        let admin_routes = monitoring_routes(Audience::Operator);
        let routes = routes.with_state(()).route("/config.json", get(page_config)).fallback(any_path);
        let routes = if admin.is_some() { routes } else { routes.merge(monitoring_routes(Audience::Strangers)) };
        #[cfg(feature = "saves")]
        let admin_routes = self.shared.saves.iter().map(Saves::admin_routes).fold(admin_routes, Router::merge);
        let mut run = |listener, certificate, routes: Router<Arc<Shared>>| {
            let routes = routes.layer(middleware::map_response(pages::secure)).with_state(self.shared.clone());
            let listener = tokio::net::TcpListener::from_std(listener).map_err(Failure::Runtime)?;
            let server = server::serve(listener, certificate, routes, limit.clone(), self.stopping.subscribe());
            self.servers.push(tokio::spawn(server));
            Ok(())
        };
        if let Some(admin) = admin {
            run(admin, None, admin_routes)?;
        }
        run(listener, self.certificate.clone(), routes)
    }
}

impl Shared {
    fn lock_kept_rooms(&self) -> MutexGuard<'_, Option<KeptRooms>> {
        self.kept_rooms.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn kept_rooms(&self) -> Vec<KeptRoom> {
        self.lock_kept_rooms().as_ref().map(KeptRooms::status).unwrap_or_default()
    }
}

/// Starts the STUN server. Unless its address was asked for, the host can do without it.
fn start_stun(settings: &Settings, listening: SocketAddr) -> Result<Option<StunServer>, Failure> {
    if let Some(address) = settings.stun_listen {
        return StunServer::start(address).map(Some).map_err(|error| Failure::Listen {
            address,
            error,
            flag: "--stun-listen",
        });
    }
    if listening.ip().is_loopback() || !settings.ice.usable_stun().is_empty() {
        if settings.behind_proxy && settings.ice.stun.is_empty() {
            tracing::warn!("without a STUN server, most peers need the relay; add --stun-listen 0.0.0.0:3478");
        }
        return Ok(None);
    }
    let warn =
        |error: &io::Error| tracing::warn!("can't run a STUN server on UDP {listening}: {error}; use --stun-listen");
    Ok(StunServer::start(listening).inspect_err(warn).ok())
}

fn signaling(settings: &Settings, stun_server: Option<&StunServer>) -> Signaling {
    let (signaling, ice) = (Signaling::new(settings.limits), settings.ice.clone());
    let signaling = signaling.behind_proxies(settings.trusted_proxies()).origins(&settings.origins);
    let signaling = signaling.ice_servers(ice.renewal(), move |client| ice.servers(SystemTime::now(), client));
    let signaling = settings.relay.into_iter().fold(signaling, Signaling::relay);
    stun_server.map(|server| server.address().port()).into_iter().fold(signaling, Signaling::stun_port)
}

/// Listens before the servers run, so that a client that reads the address can connect immediately.
fn listen(address: SocketAddr, flag: &'static str) -> Result<(TcpListener, SocketAddr), Failure> {
    let failure = |error| Failure::Listen { address, error, flag };
    let listener = TcpListener::bind(address).map_err(failure)?;
    listener.set_nonblocking(true).map_err(failure)?;
    let address = listener.local_addr().map_err(failure)?;
    Ok((listener, address))
}

async fn any_path(
    State(shared): State<Arc<Shared>>,
    ConnectInfo(peer): ConnectInfo<SocketAddr>,
    request: Request,
) -> Response {
    if is_websocket(&request) {
        return shared.signaling.answer(peer, request).await;
    }
    #[cfg(feature = "feeds")]
    if let Some(resource) = Resource::of(&request) {
        let client = client_address_behind(peer, request.headers(), shared.proxies);
        return shared.feeds.answer(client, resource, request.into_body()).await;
    }
    #[cfg(feature = "saves")]
    if let Some((name, route)) = bevy_quorum::saved::hosting::Route::parse(request.uri().path()) {
        let client = client_address_behind(peer, request.headers(), shared.proxies);
        return saves::answer(shared.saves.as_ref(), client, name, route, request.into_body()).await;
    }
    shared.pages.answer(request).await
}

async fn page_config(
    State(shared): State<Arc<Shared>>,
    ConnectInfo(peer): ConnectInfo<SocketAddr>,
    headers: HeaderMap,
) -> Response {
    let ice_servers = shared.ice.servers(SystemTime::now(), client_address_behind(peer, &headers, shared.proxies));
    uncached(Json(PageConfig { rendezvous: &shared.rendezvous, ice_servers }))
}

/// Who can reach an address.
#[derive(Clone, Copy, PartialEq)]
enum Audience {
    Operator,
    /// They don't learn which rooms the host keeps, or what happens in those.
    Strangers,
}

fn monitoring_routes(audience: Audience) -> Router<Arc<Shared>> {
    let routes = Router::new()
        .route("/health", get(move |shared| health(shared, audience)))
        .route("/metrics", get(move |shared| metrics(shared, audience)));
    #[cfg(feature = "saves")]
    let routes = routes.route("/health/saves", get(health_of_saves));
    routes
}

async fn health(State(shared): State<Arc<Shared>>, audience: Audience) -> Response {
    let kept = shared.kept_rooms();
    let failed = kept.iter().any(|room| room.state == KeptRoomState::Failed);
    let (code, status) = if failed { (StatusCode::SERVICE_UNAVAILABLE, "failed") } else { (StatusCode::OK, "ok") };
    let signaling = shared.signaling.statistics();
    #[cfg(feature = "saves")]
    let saves = shared.saves.as_deref().map(Saves::health);
    // The code stays 200, or a load balancer would take signaling and the relay out of service too.
    #[cfg(feature = "saves")]
    let status = if !failed && saves.as_ref().is_some_and(saves::Health::is_bad) { "degraded" } else { status };
    if audience == Audience::Strangers {
        return uncached((code, Json(std::collections::BTreeMap::from([("status", status)]))));
    }
    let health = Health {
        status,
        rooms: signaling.rooms,
        seats: signaling.connections,
        kept,
        #[cfg(feature = "saves")]
        saves,
    };
    uncached((code, Json(health)))
}

/// For monitors that look only at the code.
#[cfg(feature = "saves")]
async fn health_of_saves(State(shared): State<Arc<Shared>>) -> Response {
    let Some(health) = shared.saves.as_deref().map(Saves::health) else { return StatusCode::NOT_FOUND.into_response() };
    let code = if health.is_bad() { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::OK };
    uncached((code, Json(health)))
}

async fn metrics(State(shared): State<Arc<Shared>>, audience: Audience) -> Response {
    let (signaling, relayed_bytes) = (shared.signaling.statistics(), shared.signaling.relayed_bytes());
    #[cfg(feature = "feeds")]
    let feeds = shared.feeds.statistics();
    #[cfg(not(feature = "feeds"))]
    let feeds = metrics::FeedStatistics::default();
    let kept = if audience == Audience::Operator { shared.kept_rooms() } else { Vec::new() };
    let text = metrics::with_feeds(&signaling, relayed_bytes, &kept, &feeds);
    #[cfg(feature = "saves")]
    let text = text.map(|rest| shared.saves.as_deref().map(Saves::metrics).unwrap_or_default() + &rest);
    match text {
        Ok(text) => uncached(([(header::CONTENT_TYPE, METRICS_TYPE)], text)),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

fn uncached(answer: impl IntoResponse) -> Response {
    let mut response = answer.into_response();
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}
